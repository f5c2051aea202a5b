/* test_batch.c -- The size of a merge's batches follows the network. */
#include "../test.h"
#include "node/issuance/batch.h"

#define APPLY_US 200

static void run(struct batch *b, size_t records, uint64_t commit_us)
{
	batch_begin(b, records, 1000000);
	batch_end(b, 1000000 + commit_us + records * APPLY_US);
}

static size_t settle(struct batch *b, uint64_t commit_us)
{
	for (int i = 0; i < 100; i++)
		run(b, batch_size(b), commit_us);
	return batch_size(b);
}

TEST(a_batch_is_small_nearby_and_large_over_a_wan)
{
	static const struct {
		uint64_t commit_us;
		size_t least, most;
	} rows[] = {
	    {1000, MERGE_BATCH_MIN, 128},
	    {20000, 100, 170},
	    {300000, MERGE_BATCH_MAX, MERGE_BATCH_MAX},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		struct batch b = {0};

		assert_in_range(
		    settle(&b, rows[i].commit_us), rows[i].least, rows[i].most);
	}
}

TEST(a_batch_shrinks_when_commits_slow_down_and_grows_again)
{
	struct batch b = {0};

	assert_true(settle(&b, 40000) >= 190);
	assert_int_equal(settle(&b, 100000), MERGE_BATCH_MIN);
	assert_true(settle(&b, 40000) >= 190);
}

TEST(batches_that_were_not_full_do_not_raise_the_size)
{
	struct batch b = {0};

	for (int i = 0; i < 100; i++)
		run(&b, 1, 40000);
	assert_int_equal(batch_size(&b), MERGE_BATCH_MIN);
}

TEST(ten_thousand_records_cross_a_wan_in_fifty_commits)
{
	struct batch b = {0};
	size_t merged = 0;

	for (int i = 0; i < 50; i++) {
		merged += batch_size(&b);
		run(&b, batch_size(&b), 160000);
	}
	assert_true(merged >= 10000);
}

TEST(slow_first_commits_do_not_leave_the_batches_large)
{
	struct batch b = {0};

	assert_true(settle(&b, 300000) > 200);
	assert_in_range(settle(&b, 1000), MERGE_BATCH_MIN, 128);
}

TEST(after_a_failed_batch_the_size_grows_slowly_from_the_minimum)
{
	struct batch b = {0};

	assert_int_equal(settle(&b, 160000), MERGE_BATCH_MAX);
	batch_fail(&b);
	assert_int_equal(batch_size(&b), MERGE_BATCH_MIN);
	run(&b, batch_size(&b), 160000);
	assert_in_range(batch_size(&b), MERGE_BATCH_MIN + 1, 30);
}
