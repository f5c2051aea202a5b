# test_process fails each allocation of ours in turn, and cuts short what waits for
# a signer that hangs.
LDFLAGS_test_process := $(FAULTS) -Wl,--wrap=poll
# test_disarm lets an hour pass.
LDFLAGS_test_disarm := -Wl,--wrap=clock_unix_ms
# test_replies has a made-up signer, and a socket that fails.
LDFLAGS_test_replies := -Wl,--wrap=child_main,--wrap=sendmsg,--wrap=poll
# test_hsm is its own HSM helper.
LDFLAGS_test_hsm := -Wl,--wrap=platform_own_program
# test_signer_rules lets an hour pass.
LDFLAGS_test_signer_rules := -Wl,--wrap=clock_unix_ms
LDFLAGS_test_signer_failures = $(call failing,signer/test_signer_failures) \
	-Wl,--wrap=seccomp_rule_add,--wrap=seccomp_load
