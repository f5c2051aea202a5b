/* test_online.c -- When an offline node goes online again. */
#include "../test.h"
#include "node/core/node.h"

static struct ca_node self = {
    .id = 1, .member = CA_MEMBER_VOTER, .has_issuer = true};
static struct ca_view view;
static struct node n;
static uint64_t now_ms;
static bool gets_status;

uint64_t __wrap_clock_mono_ms(void);
uint64_t __wrap_clock_mono_ms(void)
{
	return now_ms;
}

uint64_t __wrap_store_applied(const struct store *s);
uint64_t __wrap_store_applied(const struct store *s)
{
	(void)s;
	return 0;
}

void __wrap_raft_status(const struct raft *r, struct raft_status *out);
void __wrap_raft_status(const struct raft *r, struct raft_status *out)
{
	(void)r;
	*out = (struct raft_status){.conf = {.voters = {1, 2}, .voters_n = 2}};
}

uint64_t __wrap_node_window_closes_ms(const struct node *of);
uint64_t __wrap_node_window_closes_ms(const struct node *of)
{
	(void)of;
	return 0;
}

static bool is_offline_after(uint64_t ms, raft_id leader)
{
	now_ms += ms;
	n.leader = leader;
	if (leader != 0 && gets_status)
		n.peers[0].status_ms = now_ms;
	(void)offline_watch(&n);
	return n.offline.since_ms != 0;
}

void before_each(void)
{
	view.nodes = &self;
	view.nodes_n = 1;
	view.policy.offline_window_s = 3600;
	n.id = 1;
	n.view = &view;
	n.peers[0].id = 2;
	n.peers_n = 1;
	gets_status = true;
}

TEST(a_heartbeat_does_not_tell_how_far_behind_the_node_is)
{
	assert_true(is_offline_after(60000, 0));
	gets_status = false;
	assert_true(is_offline_after(1, 2));
	gets_status = true;
	n.peers[0].applied = NODE_LAG_MAX + 1;
	assert_true(is_offline_after(1, 2));
	n.peers[0].applied = 0;
	assert_false(is_offline_after(1, 2));
}

TEST(after_a_quorum_that_did_not_last_the_next_must)
{
	assert_true(is_offline_after(60000, 0));
	assert_false(is_offline_after(1, 2));

	assert_true(is_offline_after(1500, 0));
	assert_true(is_offline_after(NODE_SILENT_MS - 1, 2));
	assert_true(is_offline_after(1, 0));
	assert_true(is_offline_after(NODE_SILENT_MS - 1, 2));
	assert_false(is_offline_after(1, 2));

	assert_true(is_offline_after(60000, 0));
	assert_false(is_offline_after(1, 2));
}
