# test_snapshot counts the calls that change the disk, and crashes at one.
LDFLAGS_test_snapshot := -Wl,--wrap=mdb_txn_commit,--wrap=mdb_env_sync \
	-Wl,--wrap=rename,--wrap=remove,--wrap=fsync
# test_memory fails each allocation of ours in turn.
LDFLAGS_test_memory := $(FAULTS)
# These stand between LMDB and the kernel.
$(B)/tests/store/test_power $(B)/tests/store/test_summary: $(B)/obj/tests/power/power.o
# test_journal fails reads and syncs.
LDFLAGS_test_journal := -Wl,--wrap=pread,--wrap=platform_sync_data
