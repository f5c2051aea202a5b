/* Which offline windows a node can have known. */
#include "../test.h"

#include "node/core/node.h"

#define NEVER UINT64_MAX
#define STATED_S 4000000000ULL /* no window has run out */

/* Off at first, an hour from index 20, off from 30, and three hours from 40. */
static struct window_change changes[] = {{1, 0, 900, 0},
    {20, 3600, 500, 1000000}, {30, 0, 900, 2000000},
    {40, 3 * 3600, 100, 3000000}};

static struct node n;

TEST(the_longest_lifetime_counts_that_held_together_with_a_window)
{
	const struct windows w = {.changes = changes, .n = 4};

	assert_int_equal(windows_between(&w, 25, NEVER).ttl_max_s, 500);
	assert_int_equal(windows_between(&w, 32, NEVER).ttl_max_s, 100);
}

TEST(a_lifetime_counts_until_the_next_policy_and_none_after_the_removal)
{
	const struct windows w = {.changes = changes, .n = 4};

	assert_int_equal(windows_logged_until_ms(&w, 25, 1100000), 1900000);
	assert_int_equal(windows_logged_until_ms(&w, 25, 1500000), 2000000);
	assert_int_equal(windows_logged_until_ms(&w, 45, 5000000), 5100000);
}

TEST(a_node_has_the_windows_between_its_last_crl_and_its_removal)
{
	static const struct {
		const char *what;
		uint64_t stated, removed, complete_upto, window_s;
	} rows[] = {
	    {"it was removed before there was a window", 5, 10, NEVER, 0},
	    {"it was removed while there was one", 25, 28, 25, 3600},
	    {"it may have learned of one before its removal", 5, 22, 20, 3600},
	    {"it may not know that the window has ended", 25, 35, 25, 3600},
	    {"it has stated that it knows", 32, 35, NEVER, 0},
	    {"it is a member that may know the newest", 32, NEVER, 40, 10800},
	    {"it is a member that has been away since", 5, NEVER, 20, 10800},
	    {"it signed its last CRL after its removal", 29, 28, NEVER, 0},
	    {"it never signed a CRL", 0, NEVER, NEVER, 0}};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		struct ca_node node = {
		    .id = 2, .removed = rows[i].removed != NEVER};
		struct ca_issuer is = {.node = 2};
		struct ca_crl crl = {.number = rows[i].stated != 0,
		    .this_s = STATED_S - CA_CRL_BACKDATE_S,
		    .content_index = rows[i].stated};
		struct ca_view v = {.level = CA_LEVEL_1_2,
		    .nodes = &node,
		    .nodes_n = 1,
		    .issuers = &is,
		    .issuers_n = 1,
		    .crls = &crl,
		    .crls_n = 1};
		uint64_t until_s =
		    rows[i].window_s == 0 ? 0 : STATED_S + rows[i].window_s;

		n.view = &v;
		n.windows = (struct windows){.changes = changes, .n = 4};
		n.removed.nodes[0] =
		    (struct removed_node){.id = 2, .index = rows[i].removed};
		n.removed.nodes_n = node.removed;
		if (windows_complete_upto(&n, &crl) != rows[i].complete_upto ||
		    windows_until_ms(&n, 2) != until_s * 1000)
			fail_msg("%s", rows[i].what);
		n.view = NULL;
	}
}
