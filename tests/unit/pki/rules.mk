# test_pki_faults fails each allocation of ours in turn.
LDFLAGS_test_pki_faults := $(FAULTS)
# test_seal tries each octet, and derives a key for it.
LDFLAGS_test_seal := -Wl,--wrap=crypto_pwhash_argon2id
LDFLAGS_test_chain_failures = $(call failing,pki/foreign/test_chain_failures)
