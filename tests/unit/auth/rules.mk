LDFLAGS_test_auth_failures = $(call failing,auth/test_auth_failures)
LDFLAGS_test_cert = $(call failing,auth/test_cert)
