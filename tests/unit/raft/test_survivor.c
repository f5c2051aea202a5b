/* test_survivor.c -- one of two voters removes the other, without a quorum. */
#include "cluster.h"

static const struct raft_conf_state pair = {.voters = {1, 2}, .voters_n = 2};

static enum raft_removal call(struct cluster *c, raft_id id, raft_id lost,
    const struct raft_conf_state *before)
{
	return raft_remove_lost(node(c, id),
	    &(struct raft_lost){lost, before, {(const uint8_t *)"order", 5}});
}

static enum raft_removal try_once(struct cluster *c, raft_id id, raft_id lost)
{
	enum raft_removal result = call(c, id, lost, &pair);

	cluster_settle(c);
	return result;
}

/* The term, the fence and the commit. */
static void remove_lost(struct cluster *c, raft_id id, raft_id lost)
{
	assert_int_equal(try_once(c, id, lost), RAFT_REMOVAL_WAITS);
	assert_int_equal(try_once(c, id, lost), RAFT_REMOVAL_WAITS);
	assert_int_equal(try_once(c, id, lost), RAFT_REMOVAL_DONE);
}

/* Node 1 leads, and both have committed "x" at index 3. */
static struct cluster *parted(void (*tune)(struct raft_config *config))
{
	struct cluster *c = cluster_led(2, tune);

	cluster_put(c, 1, "x");
	cluster_isolate(c, 1);
	return c;
}

TEST(the_survivor_goes_on_alone_and_the_old_leader_commits_nothing)
{
	struct cluster *c = parted(plain);

	remove_lost(c, 2, 1);
	assert_int_equal(cluster_status(c, 2).conf.voters_n, 1);
	assert_memory_equal(
	    raft_memory_entry(&c->peer[2].disk, 4)->data.p, "order", 5);
	cluster_heal(c);
	cluster_put(c, 1, "lost");
	assert_int_equal(cluster_status(c, 1).hard.commit, 3);
	cluster_elect(c, 2);
	cluster_put(c, 2, "y");
	assert_int_equal(cluster_status(c, 2).applied, 7);
	assert_int_equal(try_once(c, 2, 1), RAFT_REMOVAL_INVALID);
}

TEST(a_removal_that_a_crash_left_uncommitted_is_finished)
{
	struct cluster *c = parted(plain);

	assert_int_equal(try_once(c, 2, 1), RAFT_REMOVAL_WAITS);
	assert_int_equal(try_once(c, 2, 1), RAFT_REMOVAL_WAITS);
	cluster_crash(c, 2);
	cluster_start(c, 2);
	assert_int_equal(cluster_status(c, 2).conf.voters_n, 2);
	remove_lost(c, 2, 1);
	assert_int_equal(cluster_status(c, 2).conf.voters_n, 1);
	assert_int_equal(cluster_status(c, 2).applied, 6);
}

TEST(a_removal_that_the_caller_refused_can_be_repeated)
{
	struct cluster *c = parted(plain);

	c->peer[2].slow_apply = true;
	remove_lost(c, 2, 1);
	assert_int_equal(
	    cluster_step(c, c->peer[2].op.m[0]->responses), RAFT_OK);
	assert_int_equal(cluster_status(c, 2).conf.voters_n, 2);
	remove_lost(c, 2, 1);
	assert_int_equal(cluster_status(c, 2).hard.commit, 7);
}

TEST(a_later_term_starts_it_again)
{
	struct cluster *c = parted(plain);

	assert_int_equal(try_once(c, 2, 1), RAFT_REMOVAL_WAITS);
	assert_int_equal(try_once(c, 2, 1), RAFT_REMOVAL_WAITS);
	cluster_campaign(c, 2);
	remove_lost(c, 2, 1);
}

TEST(only_the_other_of_two_voters_can_be_removed)
{
	struct cluster *c = parted(plain), *three = cluster_led(3, plain);

	assert_int_equal(try_once(c, 2, 2), RAFT_REMOVAL_INVALID);
	assert_int_equal(try_once(c, 2, 3), RAFT_REMOVAL_INVALID);
	assert_int_equal(try_once(three, 2, 1), RAFT_REMOVAL_INVALID);
	assert_int_equal(cluster_status(c, 2).hard.term, 2);
}

TEST(a_node_that_lost_its_log_removes_nobody)
{
	struct cluster *c = parted(plain);

	cluster_crash(c, 2);
	c->peer[2].config.repairing = 7;
	cluster_start(c, 2);
	assert_int_equal(try_once(c, 2, 1), RAFT_REMOVAL_DAMAGED);
}

TEST(a_committed_change_is_waited_for)
{
	struct cluster *c = cluster_led(2, plain);

	c->peer[2].slow_apply = true;
	change(c, RAFT_AUTO, "l3");
	assert_int_equal(try_once(c, 2, 1), RAFT_REMOVAL_WAITS);
	assert_int_equal(cluster_status(c, 2).hard.term, 2);
}

TEST(so_is_a_snapshot_on_its_way_to_the_disk)
{
	struct cluster *c = parted(plain);
	struct raft_snapshot s = {.index = 9, .term = 2, .conf_state = pair};

	c->peer[2].slow_disk = true;
	assert_int_equal(
	    cluster_step(c, &(struct raft_message){.type = RAFT_MSG_SNAP,
				.from = 1,
				.to = 2,
				.term = 2,
				.snapshot = &s}),
	    RAFT_OK);
	assert_int_equal(try_once(c, 2, 1), RAFT_REMOVAL_WAITS);
	assert_int_equal(cluster_status(c, 2).hard.term, 2);
}

TEST(a_change_that_may_be_committed_elsewhere_forbids_it)
{
	struct cluster *c = cluster_led(2, plain);

	cluster_cut(c, 2, 1);
	change(c, RAFT_AUTO, "v3");
	assert_int_equal(try_once(c, 2, 1), RAFT_REMOVAL_UNSETTLED);
}

TEST(so_do_earlier_voters_who_had_a_quorum_without_it)
{
	const struct raft_conf_state first = {.voters = {1}, .voters_n = 1};
	struct cluster *c = parted(plain);

	assert_int_equal(call(c, 2, 1, &first), RAFT_REMOVAL_UNSETTLED);
	assert_int_equal(call(c, 1, 2, &first), RAFT_REMOVAL_WAITS);
}

static void leases(struct raft_config *config)
{
	config->check_quorum = config->pre_vote = true;
	config->read_mode = RAFT_READ_LEASE;
	config->lease_ms = 100;
}

TEST(the_commit_waits_until_the_old_leader_can_have_no_lease)
{
	struct cluster *c = parted(plain);
	unsigned ticks = 0;

	cluster_crash(c, 2);
	leases(&c->peer[2].config);
	cluster_start(c, 2);
	while (try_once(c, 2, 1) == RAFT_REMOVAL_WAITS && ticks++ < 100)
		cluster_tick(c, 2, 1);
	assert_int_equal(ticks, c->peer[2].config.election_ticks);
}
