/* The restore of node 2, one of two voters with an offline window, as node 3.
 */
#include "../scene.h"
#include "ca/apply/offline.h"
#include "ca/apply/restore.h"
#include "ca/model/heirs.h"

static enum ca_outcome settle(void)
{
	return scene_apply(world_member(&w, 0, CA_MEMBER_NONE));
}

static struct ca_admin cmd_key_copies(void)
{
	struct ca_admin command = {
	    .kind = CA_ADMIN_SET_POLICY, .u.set_policy = view()->policy};

	command.u.set_policy.version++;
	command.u.set_policy.key_copies = true;
	return command;
}

static struct ca_admin cmd_restore(uint64_t lost, uint64_t heir)
{
	struct ca_admin command = {.kind = CA_ADMIN_RESTORE,
	    .u.restore = {.lost = lost,
		.survivor = ca_survivor_of(view(), lost),
		.settled_index = view()->settled_index}};

	fill_node(&w, &command.u.restore.heir, heir);
	command.u.restore.heir.cluster = S("cluster2");
	return command;
}

static void two_voters(void)
{
	scene_start_offline(2, CA_LEVEL_1_3);
	add_voter(2);
	ORDER(cmd_key_copies());
	EXPECT(settle(), CA_OK, "");
}

static const struct ca_crl *crl_2(void)
{
	return ca_view_crl(view(), issuer(2)->key_id);
}

TEST(level_8_has_no_change_of_no_member)
{
	scene_start_offline(2, CA_LEVEL_1_2);
	EXPECT(settle(), CA_NOT_ALLOWED, "no operator has authorized");
}

TEST(the_policy_must_keep_key_copies)
{
	scene_start_offline(2, CA_LEVEL_1_3);
	COMMAND(cmd_restore(2, 3), 0, CA_NOT_ALLOWED, "keeps no copies");
}

TEST(the_members_are_settled_until_their_next_change)
{
	two_voters();
	assert_int_equal(view()->settled_index, w.index);
	EXPECT(settle(), CA_REPEATED, "");
	add_node(3);
	assert_int_not_equal(view()->settled_index, 0);
	APPLY(world_member(&w, 3, CA_MEMBER_LEARNER));
	assert_int_equal(view()->settled_index, 0);
}

TEST(a_survivor_acts_only_on_the_members_that_the_signers_saw)
{
	struct ca_admin earlier;

	two_voters();
	COMMAND(cmd_restore(2, 9), c.u.restore.survivor = 2, CA_CONFLICT,
	    "members have changed");
	earlier = cmd_restore(2, 9);
	add_node(3);
	APPLY(world_member(&w, 3, CA_MEMBER_LEARNER));
	COMMAND(cmd_restore(2, 9), 0, CA_CONFLICT, "may lack committed");
	EXPECT(settle(), CA_OK, "");
	COMMAND(earlier, 0, CA_CONFLICT, "members have changed");
	ORDER(cmd_restore(2, 9));
}

TEST(only_one_of_two_voters_has_a_survivor)
{
	two_voters();
	assert_int_equal(ca_survivor_of(view(), 1), 2);
	add_node(3);
	APPLY(world_member(&w, 3, CA_MEMBER_LEARNER));
	assert_int_equal(ca_survivor_of(view(), 2), 1);
	assert_int_equal(ca_survivor_of(view(), 3), 0);
	APPLY(world_member(&w, 3, CA_MEMBER_VOTER));
	assert_int_equal(ca_survivor_of(view(), 2), 0);
}

TEST(an_heir_is_a_new_node_of_the_same_cluster_and_role)
{
	struct ca_node *heir = &c.u.restore.heir;

	two_voters();
	COMMAND(cmd_restore(7, 3), 0, CA_NOT_FOUND, "not a member");
	COMMAND(
	    cmd_restore(2, 3), heir->id = 2, CA_NODE_ID_USED, "needs an ID");
	COMMAND(cmd_restore(2, 3), heir->cluster = S("east"), CA_CONFLICT,
	    "of cluster cluster2");
	COMMAND(cmd_restore(2, 3), heir->has_issuer = false, CA_CONFLICT,
	    "an issuing node");
	COMMAND(cmd_restore(2, 3), fake_log_key(2, heir->log_key), CA_CONFLICT,
	    "already has that log key");
}

TEST(a_suspended_node_is_not_restored)
{
	const struct ca_admin suspend = {
	    .kind = CA_ADMIN_SUSPEND, .u.suspend = {.nodes = {2}, .n = 1}};

	two_voters();
	ORDER(suspend);
	COMMAND(cmd_restore(2, 3), 0, CA_CONFLICT, "replaced, not restored");
}

TEST(a_survivor_checks_the_signatures_before_it_goes_on_alone)
{
	struct ca_admin restore;

	two_voters();
	restore = cmd_restore(2, 3);
	en = world_envelope(&w, &restore, 1);
	assert_int_not_equal(
	    ca_restore_check_order(w.ca, view(), &en->u.admin, w.now_ms, &err),
	    E_OK);
	world_sign(&w, en, "alice");
	MUST(
	    ca_restore_check_order(w.ca, view(), &en->u.admin, w.now_ms, &err));
	assert_int_not_equal(ca_restore_check_order(w.ca, view(), &en->u.admin,
				 en->u.admin.expires_ms + 1, &err),
	    E_OK);
}

TEST(the_heir_gets_the_issuers_and_the_lost_node_is_removed)
{
	two_voters();
	c = cmd_restore(2, 3);
	apply_with_read_errors(world_admin(&w, &c));
	assert_true(ca_view_node(view(), 2)->removed);
	assert_int_equal(ca_view_node(view(), 3)->heir_of, 2);
	assert_int_equal(issuer(2)->node, 3);
	assert_int_equal(issuer(1)->node, 1);
	COMMAND(cmd_restore(2, 4), 0, CA_NOT_FOUND, "not a member");
}

TEST(the_heir_skips_the_crl_numbers_that_the_lost_node_can_use)
{
	uint64_t ceiling;

	two_voters();
	pass_s(HOUR_S);
	sign_crl(2);
	ceiling = ca_crl_ceiling(issuer(2), crl_2());
	assert_true(ceiling >= HOUR_S);
	ORDER(cmd_restore(2, 3));
	pass_s(2);
	ENTRY(world_freeze(&w, 2), en->u.freeze_crl.number = ceiling,
	    CA_CONFLICT, "the next CRL of this issuer is number");
	ENTRY(world_freeze(&w, 2), en->u.freeze_crl.number = ceiling + 1, CA_OK,
	    "");
}

TEST(the_crl_of_an_heir_does_not_vouch_for_the_lost_journal)
{
	uint64_t stated_ms;

	two_voters();
	stated_ms = ca_complete_ms(view(), 2);
	assert_int_not_equal(stated_ms, 0);
	ORDER(cmd_restore(2, 3));
	pass_s(HOUR_S);
	ENTRY(world_freeze(&w, 2),
	    en->u.freeze_crl.number = ca_crl_last_number(crl_2()) + 1, CA_OK,
	    "");
	APPLY(world_sign_crl(&w, 2));
	assert_true(ca_complete_ms(view(), 3) > stated_ms);
	assert_int_equal(ca_complete_ms(view(), 2), stated_ms);
	ORDER(cmd_restore(3, 4));
	assert_int_equal(ca_complete_ms(view(), 2), stated_ms);
	assert_int_equal(ca_first_of_line(view(), 4), 2);
	assert_int_equal(ca_last_heir(view(), 2), 4);
}

TEST(only_no_change_of_no_member_settles_the_members)
{
	scene_start_offline(2, CA_LEVEL_1_3);
	ENTRY(world_member(&w, 0, CA_MEMBER_LEARNER), 0, CA_NOT_ALLOWED,
	    "no operator has authorized");
	ENTRY(world_member(&w, 1, CA_MEMBER_NONE), 0, CA_NOT_ALLOWED,
	    "no operator has authorized");
	assert_int_equal(view()->settled_index, 0);
}

TEST(the_survivor_must_exist_and_not_be_removed)
{
	two_voters();
	COMMAND(cmd_restore(2, 3), c.u.restore.survivor = 9, CA_CONFLICT,
	    "members have changed");
	must_by_force(cmd_remove_node(1));
	assert_int_equal(ca_survivor_of(view(), 2), 1);
	COMMAND(cmd_restore(2, 3), 0, CA_CONFLICT, "members have changed");
}

TEST(an_heir_is_not_admitted_as_removed)
{
	two_voters();
	COMMAND(cmd_restore(2, 3), c.u.restore.heir.removed = true,
	    CA_NODE_ID_USED, "needs an ID");
}

static enum code check_order(const struct ca_admin *commands, size_t n)
{
	en = world_envelope(&w, commands, n);
	world_sign(&w, en, "alice");
	return ca_restore_check_order(
	    w.ca, view(), &en->u.admin, w.now_ms, &err);
}

TEST(a_survivor_goes_on_alone_only_for_a_single_restore_that_names_it)
{
	struct ca_admin both[2];

	two_voters();
	both[0] = cmd_restore(2, 3);
	both[1] = cmd_key_copies();
	REFUSED(check_order(both, 2), E_INVAL, "not the restore");
	assert_null(ca_restore_in(&world_admin(&w, &both[1])->u.admin));
	both[0].u.restore.survivor = 0;
	REFUSED(check_order(both, 1), E_INVAL, "not the restore");
}

TEST(the_checks_before_a_restore_refuse_what_apply_would)
{
	struct ca_restore *r = &c.u.restore;

	two_voters();
	c = cmd_restore(2, 3);
	MUST(ca_restore_check_lost(view(), r, &err));
	r->heir.has_issuer = false;
	REFUSED(check_order(&c, 1), E_CONFLICT, "an issuing node");
	r->heir.has_issuer = true;
	r->settled_index--;
	REFUSED(check_order(&c, 1), E_CONFLICT, "members have changed");
	REFUSED(ca_restore_check_lost(view(), r, &err), E_CONFLICT,
	    "members have changed");
}

TEST(a_crl_that_is_older_than_its_issuer_allows_no_offline_number)
{
	const struct ca_issuer is = {.not_before_s = 100};

	assert_int_equal(
	    ca_crl_ceiling(&is, &(struct ca_crl){.frozen_ms = 99000}), 0);
	assert_int_equal(
	    ca_crl_ceiling(&is, &(struct ca_crl){.frozen_ms = 107000}), 7);
}

TEST(a_node_that_signed_no_crl_leaves_no_statement_and_no_numbers_to_skip)
{
	for (int frozen = 0; frozen < 2; frozen++) {
		scene_start_offline(1, CA_LEVEL_1_3);
		add_node(2);
		ORDER(cmd_key_copies());
		if (frozen)
			APPLY(world_freeze(&w, 2));
		ORDER(cmd_restore(2, 3));
		assert_int_equal(issuer(2)->node, 3);
		assert_int_equal(view()->lost_statements.len, 0);
		sign_crl(2);
		assert_int_equal(ca_crl_last_number(crl_2()), 1 + frozen);
	}
}

TEST(a_later_restore_drops_the_statements_that_are_older_than_two_weeks)
{
	two_voters();
	ORDER(cmd_restore(2, 3));
	pass_s(14 * DAY_S + 1);
	ORDER(cmd_restore(3, 4));
	assert_int_equal(ca_lost_statement(view(), 2).node, 0);
	assert_int_equal(ca_lost_statement(view(), 3).node, 3);
}

TEST(the_heir_takes_over_only_the_lost_nodes_token_keys_and_bundle_endpoints)
{
	for (uint64_t owner = 1; owner <= 2; owner++) {
		const uint64_t next = owner == 2 ? 3 : 1;
		struct ca_cluster cluster;

		two_voters();
		fill_cluster(&w, &cluster, "cluster2");
		cluster.keys_by_node = true;
		cluster.keys_node = owner;
		MUST(put_cluster(w.ca, &cluster, &err));
		c = cmd_bundle(&w, "far", "root");
		c.u.set_trust_bundle.endpoint = (struct ca_endpoint){
		    .url = S("https://far.test/"), .node = owner};
		must(c);
		ORDER(cmd_restore(2, 3));
		assert_int_equal(
		    ca_view_cluster(view(), cluster.name)->keys_node, next);
		assert_int_equal(
		    ca_view_bundle(view(), S("far"))->endpoint.node, next);
	}
}
