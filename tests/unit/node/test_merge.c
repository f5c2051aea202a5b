/* test_merge.c -- When a merged journal is deleted. */
#include <unistd.h>

#include "../test.h"
#include "node/core/node.h"
#include "store/journal.h"

#define MERGED_INDEX 40

static char dir[SCRATCH_MAX], path[SCRATCH_MAX + 20];
static struct ca_view view;
static struct node n;
static uint64_t durable_index;

uint64_t __wrap_store_applied(const struct store *s);
uint64_t __wrap_store_applied(const struct store *s)
{
	(void)s;
	return MERGED_INDEX;
}

uint64_t __wrap_store_durable_applied(const struct store *s);
uint64_t __wrap_store_durable_applied(const struct store *s)
{
	(void)s;
	return durable_index;
}

/* The journal's only record is logged, and a majority has signed for it. */
void before_each(void)
{
	static const uint8_t key[JOURNAL_KEY_LEN] = {1};
	struct journal *j;

	scratch_make(dir);
	(void)snprintf(path, sizeof(path), "%s/journal.bin", dir);
	MUST(journal_open(&j, path, &err));
	MUST(journal_append(j, key, span_str("record"), &err));
	MUST(journal_sync(j, &err));
	n.offline.journal = j;
	n.view = &view;
	n.leader = 2;
	n.offline.merged = 1;
	n.merge.done_index = n.heads.newest.head.index = MERGED_INDEX;
}

void after_each(void)
{
	journal_close(n.offline.journal);
	scratch_remove(dir);
}

TEST(the_journal_is_kept_until_the_merged_state_is_durable)
{
	durable_index = MERGED_INDEX - 1;
	merge_run(&n);
	assert_int_equal(access(path, F_OK), 0);

	durable_index = MERGED_INDEX;
	merge_run(&n);
	assert_int_equal(access(path, F_OK), -1);
}
