# test_datadir fails, or dies at, each rename and link in turn.
LDFLAGS_test_datadir := -Wl,--wrap=rename,--wrap=link
# test_recover has entries with real signatures.
$(B)/tests/datadir/test_recover: $(patsubst %,$(B)/obj/tests/unit/%.o,pki/domain pki/nowhere store/help)
# test_sealed fails, or dies at, each of these calls in turn.
LDFLAGS_test_sealed := -Wl,--wrap=fsync,--wrap=rename,--wrap=unlink
