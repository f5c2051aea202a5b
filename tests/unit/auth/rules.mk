LDFLAGS_test_auth_failures = $(call failing,auth/test_auth_failures)
