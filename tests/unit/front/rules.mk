# The edge's tests share the small trust domain of tests/unit/auth.
$(TESTS_front): $(B)/obj/tests/unit/auth/world.o
# Its clients are curl's: another opinion than that of our own.
$(foreach t,$(notdir $(TESTS_front)),$(eval LDFLAGS_$(t) := -lcurl))
LDFLAGS_test_browser += -Wl,--wrap=clock_mono_ms
LDFLAGS_test_sds += -Wl,--wrap=grpc_subscribe
