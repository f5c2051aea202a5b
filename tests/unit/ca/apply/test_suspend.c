/* The suspension of a node's issuers.  Nodes 1 to 3 have an offline window. */
#include "../scene.h"
#include "ca/apply/offline.h"
#include "ca/apply/suspend.h"

static struct ca_admin cmd_suspend(uint64_t node)
{
	return (struct ca_admin){
	    .kind = CA_ADMIN_SUSPEND, .u.suspend = {.nodes = {node}, .n = 1}};
}

static const struct suspension *suspension(uint64_t node)
{
	return suspensions_find(&view()->suspended, node);
}

static struct ca_admin cmd_lift_suspension(uint64_t node)
{
	struct ca_admin command = cmd_suspend(node);

	command.kind = CA_ADMIN_LIFT_SUSPENSION;
	command.u.suspend.index =
	    suspension(node) != NULL ? suspension(node)->index : 0;
	return command;
}

static struct ca_entry *receipt(const struct ca_entry *envelope, uint64_t node)
{
	struct ca_entry *entry = world_entry(&w, CA_ADMIN);

	*entry = *envelope;
	entry->proposer = node;
	entry->offline_ms = w.now_ms += 1000;
	return entry;
}

static enum ca_outcome merge(struct ca_entry *entry)
{
	entry->time_ms = w.now_ms += 1000;
	return world_apply(&w, entry);
}

static struct ca_entry *by_node(struct ca_entry *entry, uint64_t node)
{
	entry->proposer = node;
	issuer_id(&w, node, entry->u.issue.issuer);
	return entry;
}

TEST(level_8_has_no_suspension)
{
	scene_start_offline(2, CA_LEVEL_1_2);
	COMMAND(cmd_suspend(2), 0, CA_BAD_FORMAT, "a suspension of issuers");
	assert_int_equal(view()->suspended.changed, 0);
}

TEST(a_suspension_names_nodes_that_exist)
{
	scene_start_offline(2, CA_LEVEL_1_3);
	COMMAND(cmd_suspend(2), c.u.suspend.n = 0, CA_BAD_FORMAT, "no node");
	COMMAND(cmd_suspend(9), 0, CA_NOT_FOUND, "there is no node 9");
	COMMAND(cmd_lift_suspension(2), 0, CA_NOT_FOUND, "is not suspended");
	c = cmd_suspend(2);
	apply_with_read_errors(world_admin(&w, &c));
	assert_non_null(suspension(2));
	assert_null(suspension(1));
}

TEST(only_its_own_cluster_renews_what_a_suspended_node_has_certified)
{
	struct ca_entry *parent;

	scene_start_offline(2, CA_LEVEL_1_3);
	parent = APPLIED(by_node(world_issue(&w, WEB), 2));
	ORDER(cmd_suspend(2));
	ENTRY(by_node(world_renew(&w, parent), 1), 0, CA_PARENT_REVOKED,
	    "issuer of the presented certificate is suspended");
	APPLY(by_node(world_renew(&w, parent), 2));
	ORDER(cmd_lift_suspension(2));
	APPLY(by_node(world_renew(&w, parent), 1));
}

TEST(a_lift_is_void_after_another_suspension)
{
	struct ca_admin lift;
	uint64_t since_ms;

	scene_start_offline(2, CA_LEVEL_1_3);
	ORDER(cmd_suspend(2));
	since_ms = suspension(2)->since_ms;
	lift = cmd_lift_suspension(2);
	pass_s(60);
	ORDER(cmd_suspend(2));
	assert_int_equal(suspension(2)->since_ms, since_ms);
	COMMAND(lift, 0, CA_CONFLICT, "suspended again");
	ORDER(cmd_lift_suspension(2));
	assert_null(suspension(2));
	assert_int_equal(view()->suspended.changed, w.index);
}

TEST(a_revoker_may_suspend_but_not_lift)
{
	struct ca_admin commands[] = {
	    {.kind = CA_ADMIN_SUSPEND}, {.kind = CA_ADMIN_LIFT_SUSPENSION}};
	const struct ca_policy p = {.admin_signatures = 4,
	    .node_signatures = 3,
	    .cluster_signatures = 2,
	    .revoke_signatures = 1};
	struct ca_envelope env = {.commands = commands, .commands_n = 1};

	assert_int_equal(ca_roles_for(&env), CA_ROLE_ADMIN | CA_ROLE_REVOKER);
	assert_int_equal(ca_signatures_for(&p, env.commands++, 1), 1);
	assert_int_equal(ca_roles_for(&env), CA_ROLE_ADMIN);
	assert_int_equal(ca_signatures_for(&p, env.commands, 1), 3);
}

TEST(a_second_journal_does_not_bring_a_lifted_suspension_back)
{
	struct ca_entry *order, *first, *second;

	scene_start_offline(3, CA_LEVEL_1_3);
	c = cmd_suspend(1);
	order = world_admin(&w, &c);
	second = receipt(order, 3);
	first = receipt(order, 2);
	EXPECT(merge(first), CA_OK, "");
	assert_int_equal(suspension(1)->since_ms, first->offline_ms);
	ORDER(cmd_lift_suspension(1));
	EXPECT(merge(second), CA_REPLAYED, "already applied");
	assert_null(suspension(1));
}

TEST(no_journal_takes_a_lift)
{
	scene_start_offline(2, CA_LEVEL_1_3);
	ORDER(cmd_suspend(1));
	c = cmd_lift_suspension(1);
	EXPECT(merge(receipt(world_admin(&w, &c), 2)), CA_NOT_ALLOWED,
	    "without a quorum");
}

TEST(a_row_comes_back_whole_and_no_part_of_an_item_is_taken)
{
	for (size_t n = 0; n <= CA_LIST_MAX; n++) {
		struct suspensions all = {.changed = 7 * n}, back = {0};
		FREED struct buf row = {0};

		for (uint64_t k = 1; k <= n; k++)
			assert_true(suspensions_put(
			    &all, (struct suspension){k, 3 * k, 5 * k}));
		suspensions_write(&row, &all);
		assert_true(suspensions_read(&back, buf_span(&row)));
		assert_memory_equal(&all, &back, sizeof(all));
		assert_false(
		    suspensions_read(&back, span_of(row.p, row.len - 1)));
		assert_int_equal(
		    suspensions_put(&all, (struct suspension){.node = 99}),
		    n < CA_LIST_MAX);
	}
}

TEST(only_a_command_on_its_own_is_a_suspension_that_a_journal_takes)
{
	const struct ca_admin both[] = {cmd_suspend(1), cmd_policy()};

	assert_ptr_equal(ca_suspension_in(both, 1), &both[0].u.suspend);
	assert_null(ca_suspension_in(both, 2));
}

TEST(a_lift_names_nodes_that_exist)
{
	scene_start_offline(2, CA_LEVEL_1_3);
	COMMAND(cmd_lift_suspension(2), c.u.suspend.n = 0, CA_BAD_FORMAT,
	    "names no node");
	COMMAND(cmd_lift_suspension(9), 0, CA_NOT_FOUND, "there is no node 9");
}

TEST(a_revoked_issuer_needs_a_void_crl_only_after_a_corporate_root_change)
{
	static const struct {
		bool revoked, expired, corporate;
		size_t roots;
		bool passes, needs_crl;
	} rows[] = {
	    {.roots = 1, .passes = true, .needs_crl = true},
	    {.expired = true, .corporate = true, .roots = 2},
	    {.revoked = true, .corporate = true, .roots = 2, .needs_crl = true},
	    {.revoked = true, .corporate = true, .roots = 1},
	    {.revoked = true, .roots = 2},
	};
	static const uint8_t roots[2 * SHA256_LEN];
	const uint64_t at_s = 1000;

	for (size_t k = 0; k < ROWS(rows); k++) {
		struct ca_issuer is = {.node = 2,
		    .not_after_s = at_s - rows[k].expired,
		    .state =
			rows[k].revoked ? CA_ISSUER_REVOKED : CA_ISSUER_ACTIVE};
		const struct ca_view v = {.issuers = &is,
		    .issuers_n = 1,
		    .roots = span_of(roots, rows[k].roots * SHA256_LEN),
		    .upstream = {.certs_n = rows[k].corporate ? 2 : 0,
			.anchor = CA_ANCHOR_CORPORATE}};

		assert_int_equal(ca_issuer_can_pass(&is, at_s), rows[k].passes);
		assert_int_equal(ca_node_can_pass(&v, 2, at_s), rows[k].passes);
		assert_false(ca_node_can_pass(&v, 1, at_s));
		assert_int_equal(
		    ca_issuer_needs_void_crl(&v, &is, at_s), rows[k].needs_crl);
	}
}

TEST(only_a_suspended_node_of_the_same_cluster_accepts_a_suspended_one)
{
	static const struct {
		uint64_t node, judge;
		bool refuses;
	} rows[] = {
	    {1, 1, false},
	    {1, 2, false},
	    {1, 3, true}, /* of the same cluster, but not suspended */
	    {1, 4, true}, /* suspended, but of another cluster */
	    {1, 9, true}, /* not in the view */
	    {9, 1, false},
	    {3, 4, false},
	};
	struct ca_node nodes[] = {{.id = 1, .cluster = S("east")},
	    {.id = 2, .cluster = S("east")}, {.id = 3, .cluster = S("east")},
	    {.id = 4, .cluster = S("west")}};
	const struct ca_view v = {.nodes = nodes, .nodes_n = ROWS(nodes)};
	const struct suspensions all = {
	    .v = {{.node = 1}, {.node = 2}, {.node = 4}, {.node = 9}}, .n = 4};

	for (size_t k = 0; k < ROWS(rows); k++)
		assert_int_equal(
		    ca_is_suspended_for(&v, &all, rows[k].node, rows[k].judge),
		    rows[k].refuses);
}

TEST(a_suspension_is_forgotten_once_the_node_is_removed_and_its_issuers_expire)
{
	scene_start_offline(2, CA_LEVEL_1_3);
	for (uint64_t node = 3; node <= 4; node++) {
		issuer_says(node, 0, 0, now_s() + DAY_S);
		add_node(node);
	}
	for (uint64_t node = 2; node <= 4; node++)
		ORDER(cmd_suspend(node));
	ORDER(cmd_remove_node(2));
	ORDER(cmd_remove_node(3));
	pass_s(DAY_S + 1);
	ORDER(cmd_suspend(1));
	assert_non_null(suspension(2)); /* its issuer is still valid */
	assert_null(suspension(3));
	assert_non_null(suspension(4)); /* it can get a new issuer */
}

TEST(a_suspension_begins_at_the_logs_time_unless_a_node_received_it_earlier)
{
	scene_start_offline(3, CA_LEVEL_1_3);
	ORDER(cmd_suspend(1));
	assert_int_equal(suspension(1)->since_ms, w.now_ms);
	c = cmd_suspend(3);
	ENTRY(receipt(world_admin(&w, &c), 2), en->offline_ms += 30000, CA_OK,
	    "");
	assert_int_equal(suspension(3)->since_ms, w.now_ms);
}

TEST(a_suspension_that_does_not_fit_the_row_is_refused)
{
	struct ca_admin most = {.kind = CA_ADMIN_SUSPEND};

	scene_start_offline(1, CA_LEVEL_1_3);
	for (uint64_t node = 2; node <= CA_LIST_MAX + 1; node++) {
		add_witness(node);
		most.u.suspend.nodes[most.u.suspend.n++] = node;
	}
	ORDER(most);
	COMMAND(cmd_suspend(1), 0, CA_CONFLICT, "at most 64 nodes");
	assert_null(suspension(1));
}
