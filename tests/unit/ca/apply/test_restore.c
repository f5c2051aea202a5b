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
