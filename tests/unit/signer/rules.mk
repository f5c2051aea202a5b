# test_process fails each allocation of ours in turn, and cuts short what waits for
# a signer that hangs.
LDFLAGS_test_process := $(FAULTS) -Wl,--wrap=poll
# test_disarm lets an hour pass.
LDFLAGS_test_disarm := -Wl,--wrap=clock_unix_ms
# test_replies has a made-up signer, and a socket that fails.
LDFLAGS_test_replies := -Wl,--wrap=child_main,--wrap=sendmsg,--wrap=poll \
	-Wl,--wrap=buf_reserve
# test_hsm is its own HSM helper.
LDFLAGS_test_hsm := -Wl,--wrap=platform_own_program
# test_signer_rules lets an hour pass, and the seccomp filter fail.
LDFLAGS_test_signer_rules := -Wl,--wrap=clock_unix_ms,--wrap=sandbox_lock
LDFLAGS_test_signer_failures = $(call failing,signer/test_signer_failures) \
	-Wl,--wrap=seccomp_rule_add,--wrap=seccomp_load,--wrap=EVP_PKEY_CTX_new_from_name
# test_keygen lets each step of the key generator's start fail.
LDFLAGS_test_keygen := -Wl,--wrap=sandbox_isolate,--wrap=sandbox_lock_keygen \
	-Wl,--wrap=sodium_init,--wrap=i2d_PrivateKey
# test_requests has a socket that fails.
LDFLAGS_test_requests := -Wl,--wrap=recvmmsg
# test_key_files counts how often a folder is synced, and lets a file be denied or cut.
LDFLAGS_test_key_files := -Wl,--wrap=fs_sync_parent,--wrap=open,--wrap=fstat
# test_seal_key has a disk that fails.
LDFLAGS_test_seal_key := -Wl,--wrap=fs_sync_parent,--wrap=fstat,--wrap=read
