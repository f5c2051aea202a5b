# Commands run against the client tests' server.
$(TESTS_cli): $(B)/obj/tests/unit/client/fake.o
# Commands are tested on views made up by desk.c; test_session has the real one.
DESK_VIEW := -Wl,--wrap=session_trust,--wrap=session_confirm,--wrap=session_prove \
	-Wl,--wrap=review_own,--wrap=foresight_make
# There the number of a mark is known before a command draws it, what a command
# signs comes into a log, and nobody waits.
DESK_MARK := -Wl,--wrap=random_u64,--wrap=pki_envelope_sign,--wrap=nanosleep
$(foreach t,$(notdir $(TESTS_cli)),$(eval LDFLAGS_$(t) := $(if $(filter test_session,$(t)),$(DESK_MARK),$(DESK_VIEW))))
# It compares our reading of URIs with p11-kit's.
$(B)/tests/cli/test_pkcs11_uri: LIBS += -lp11-kit
