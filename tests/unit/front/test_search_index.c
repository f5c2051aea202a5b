/* test_search_index.c -- Which blocks of the log the search index holds.  The
 * log has only indexes, and no records. */
#include "../test.h"
#include "ca/internal.h"
#include "ca/state/mem.h"
#include "front/api/search_index.h"

static struct mem mem;
static struct ca ca;
static struct search_index *x;

static void start(void)
{
	ca = (struct ca){.db = mem_db(&mem)};
	search_index_free(x);
	x = search_index_new();
	assert_non_null(x);
}

static void grow_to(uint64_t blocks)
{
	ca.meta.applied = blocks * SEARCH_BLOCK_LEN - 1;
}

static size_t add_all(void)
{
	size_t n = 0;
	enum code rc;

	while ((rc = search_index_add(x, &ca, &err)) == E_OK)
		n++;
	assert_int_equal(rc, E_NOTFOUND);
	return n;
}

static bool has(uint64_t block)
{
	const struct search any = {.state = CERT_ANY};
	struct search_walk w = {.ca = &ca, .query = &any};
	const struct search_block *b;

	MUST(search_index_run(x, &w, &err));
	b = w.block(w.blocks, block);
	if (b != NULL)
		assert_int_equal(b->salt, block);
	return b != NULL;
}

TEST(only_a_full_block_is_summarized_and_the_newest_first)
{
	start();
	grow_to(3);
	ca.meta.applied--;
	MUST(search_index_add(x, &ca, &err));
	assert_true(has(1) && !has(0) && !has(2));
	ca.meta.applied++;
	MUST(search_index_add(x, &ca, &err));
	assert_true(has(2) && !has(0));
	assert_int_equal(add_all(), 1);
	assert_true(has(0));
}

TEST(a_block_that_is_pruned_in_part_is_left_out)
{
	start();
	grow_to(5);
	ca.pruned = 2 * SEARCH_BLOCK_LEN;
	assert_int_equal(add_all(), 2);
	assert_true(has(3) && !has(2));
}

TEST(a_new_block_replaces_the_oldest)
{
	start();
	grow_to(SEARCH_INDEX_BLOCKS + 10);
	assert_int_equal(add_all(), SEARCH_INDEX_BLOCKS);
	assert_true(has(10) && !has(9));
	grow_to(SEARCH_INDEX_BLOCKS + 12);
	assert_int_equal(add_all(), 2);
	assert_true(has(SEARCH_INDEX_BLOCKS + 11) && has(12) && !has(11));
}
