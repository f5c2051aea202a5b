/* What level 8 changes for late records: wrong clocks, repeated envelopes,
 * removed nodes and pruned parents.  Most tests also pin level 7's outcome. */
#include "../scene.h"
#include "ca/apply/offline.h"
#include "ca/query/search.h"

#define HOUR_MS (HOUR_S * 1000)

static bool is_8;

/* For a loop: starts a world at level 7, then one at level 8. */
static bool at_level(unsigned round)
{
	is_8 = round == 1;
	if (round < 2)
		scene_start_offline(3, CA_LEVEL_1_1 + round);
	return round < 2;
}

/* Of node 2, now; parent may be NULL. */
static struct ca_entry *journaled(const struct ca_entry *parent)
{
	struct ca_entry *entry =
	    parent != NULL ? world_renew(&w, parent) : world_issue(&w, WEB);

	issuer_id(&w, 2, entry->u.issue.issuer);
	entry->u.issue.offline_ms = ++w.now_ms;
	entry->u.issue.not_after_s = now_s() + DAY_S;
	w.now_ms++;
	return entry;
}

static struct ca_entry *ahead(void)
{
	struct ca_entry *entry = journaled(NULL);

	entry->u.issue.offline_ms += 8 * HOUR_MS;
	entry->u.issue.not_after_s += 8 * HOUR_S;
	return entry;
}

static struct ca_entry *receipt(const struct ca_entry *envelope, uint64_t node)
{
	struct ca_entry *entry = world_entry(&w, CA_ADMIN);

	*entry = *envelope;
	entry->proposer = node;
	entry->offline_ms = w.now_ms;
	return entry;
}

static struct ca_entry *late(struct ca_admin command)
{
	return receipt(world_admin(&w, &command), 2);
}

/* By that node's issuer, or with 0 by WEB's namespace. */
static struct ca_admin cmd_select(uint64_t node)
{
	struct ca_admin command = cmd_revoke_all(CA_REVOKE_MANY, "");
	struct ca_select *s = &command.u.revoke.many;

	if (node == 0)
		s->ns = S("app");
	else
		issuer_id(&w, node, s->issuers[s->issuers_n++]);
	return command;
}

static struct ca_admin cmd_freeze(void)
{
	return cmd_revoke_all(CA_REVOKE_NAMESPACE, "app");
}

static void restore(void)
{
	struct world copy;

	MUST(world_restore(&copy, &w.mem, &err));
	assert_int_equal(
	    mem_count(&copy.mem, CA_T_POD), mem_count(&w.mem, CA_T_POD));
	world_close(&copy);
}

TEST(a_wrong_clock_drops_no_revocation)
{
	for (unsigned k = 0; at_level(k); k++) {
		struct ca_entry *leaf = APPLIED(ahead());

		ENTRY(late(cmd_select(0)), en->offline_ms += 8 * HOUR_MS,
		    is_8 ? CA_OK : CA_BAD_FORMAT, "");
		assert_int_equal(is_revoked(leaf), is_8);
		pass_s(61);
		assert_false(is_revoked(APPLIED(journaled(NULL))));
		ENTRY(late(cmd_freeze()), en->offline_ms -= 48 * HOUR_MS,
		    is_8 ? CA_OK : CA_EXPIRED, "");
	}
}

TEST(no_time_of_receipt_brings_back_an_envelope_whose_nonce_may_be_gone)
{
	struct ca_entry *old;

	scene_start_offline(3, CA_LEVEL_1_2);
	old = late(cmd_freeze());
	pass_s(HOUR_S);
	sign_crl(2);
	ENTRY(old, 0, CA_EXPIRED, "expired");
	ENTRY(receipt(old, 2), 0, CA_EXPIRED, "expired");
}

TEST(a_certificate_that_is_dated_ahead_is_found_until_it_expires)
{
	for (int by_name = 0; by_name < 2; by_name++)
		for (unsigned k = 0; at_level(k); k++) {
			struct ca_entry *leaf = APPLIED(ahead());

			pass_s(27 * HOUR_S);
			ORDER(by_name ? cmd_revoke_all(CA_REVOKE_IDENTITY, WEB)
				      : cmd_select(0));
			assert_int_equal(is_revoked(leaf), is_8);
			restore();
		}
}

TEST(a_second_receipt_counts_once_and_brings_no_lifted_block_back)
{
	for (unsigned k = 0; at_level(k); k++) {
		struct ca_entry *first = late(cmd_freeze());
		struct ca_entry *between = APPLIED(journaled(NULL));

		APPLY(receipt(first, 3));
		MUST(ca_envelope_find(w.ca, &first->u.admin, &err));
		ORDER(cmd_lift(CA_REVOKE_NAMESPACE, "app"));
		ENTRY(receipt(first, 2), en->u.admin.signed_bytes = S("forged"),
		    is_8 ? CA_BAD_SIGNATURE : CA_REPLAYED, "");
		ENTRY(first, 0, is_8 ? CA_OK : CA_REPLAYED, "");
		assert_int_equal(is_revoked(between), is_8);
		ENTRY(receipt(first, 2), en->offline_ms -= 1000, CA_REPLAYED,
		    "already applied");
		restore();
		APPLY(world_issue(&w, WEB));
		assert_false(is_revoked(APPLIED(journaled(NULL))));
	}
}

TEST(two_lifted_blocks_do_not_cover_the_time_between_them)
{
	for (unsigned k = 0; at_level(k); k++) {
		struct ca_entry *between;

		ORDER(cmd_freeze());
		ORDER(cmd_lift(CA_REVOKE_NAMESPACE, "app"));
		between = journaled(NULL);
		ORDER(cmd_freeze());
		ORDER(cmd_lift(CA_REVOKE_NAMESPACE, "app"));
		assert_int_equal(is_revoked(APPLIED(between)), !is_8);
	}
}

TEST(a_pods_block_does_not_cover_a_machine_of_that_name)
{
	for (unsigned k = 0; at_level(k); k++) {
		ENTRY(world_issue(&w, WEB),
		    (i->pod_uid = S("pod"), i->machine = S("m1")), CA_OK, "");
		ORDER(cmd_revoke_all(CA_REVOKE_POD, "east/m1"));
		assert_int_equal(is_revoked(en), !is_8);
	}
}

static void others_sign_crls(void)
{
	sign_crl(1);
	sign_crl(3);
	sign_crl(1);
}

TEST(a_removed_nodes_journal_meets_the_revocations_of_seven_days)
{
	for (unsigned k = 0; at_level(k); k++) {
		struct ca_entry *selected = journaled(NULL), *blocked;

		ORDER(cmd_select(0));
		ORDER(cmd_remove_node(2));
		ORDER(cmd_freeze());
		blocked = journaled(NULL);
		ORDER(cmd_lift(CA_REVOKE_NAMESPACE, "app"));
		selected->u.issue.not_after_s += 6 * DAY_S;
		blocked->u.issue.not_after_s += 6 * DAY_S;
		pass_s(7 * DAY_S - HOUR_S);
		others_sign_crls();
		assert_int_equal(is_revoked(APPLIED(selected)), is_8);
		assert_int_equal(is_revoked(APPLIED(blocked)), is_8);
		pass_s(HOUR_S);
		others_sign_crls();
		assert_int_equal(mem_count(&w.mem, CA_T_LATE), 0);
	}
}

TEST(an_expired_certificate_stays_off_the_crl_and_its_renewal_does_not)
{
	for (unsigned k = 0; at_level(k); k++) {
		struct ca_entry *first = journaled(NULL), *renewal;

		world_bind(first);
		ORDER(cmd_select(0));
		pass_s(20 * HOUR_S);
		renewal = journaled(first);
		pass_s(10 * HOUR_S);
		assert_int_equal(is_revoked(APPLIED(first)), !is_8);
		others_sign_crls();
		assert_true(is_revoked(APPLIED(renewal)));
	}
}

TEST(a_selection_goes_on_past_a_pruned_parent)
{
	for (unsigned k = 0; at_level(k); k++) {
		struct ca_entry *child =
		    journaled(APPLIED(world_issue(&w, WEB)));

		COMMAND(cmd_policy(), c.u.set_policy.retention_s = 30 * DAY_S,
		    CA_OK, "");
		pass_s(30 * DAY_S - HOUR_S);
		APPLY(world_issue(&w, DB));
		APPLY(child);
		for (uint64_t node = 1; node <= 3; node++)
			sign_crl(
			    node); /* no window any more, and so no sweep */
		pass_s(2 * HOUR_S);
		APPLY(world_issue(&w, DB));
		ORDER(cmd_select(1));
		assert_int_equal(is_revoked(en), is_8);
	}
}

TEST(the_last_of_many_renewals_has_an_author)
{
	struct ca_revoked revoked;
	struct revoker who;
	uint64_t index;

	scene_start_offline(3, CA_LEVEL_1_2);
	c = cmd_revoke(APPLIED(world_issue(&w, WEB)));
	for (int k = 0; k < 300; k++)
		APPLY(journaled(en));
	index = w.index;
	must(c);
	MUST(ca_revoked_get(w.ca, i->issuer, i->serial, &revoked, &err));
	MUST(revoker_find(w.ca, index, i, &revoked, &who, &err));
	assert_int_equal(who.entry.index, w.index);
}

TEST(a_late_selection_goes_on_with_the_next_crl)
{
	struct ca_entry *old, *parent, *renewal, *fresh;
	struct ca_result out = {0};

	scene_start_offline(3, CA_LEVEL_1_2);
	add_shared_issuer(SHARED);
	COMMAND(cmd_door(), c.u.set_profile.ttl_max_s = 9 * DAY_S, CA_OK, "");
	old = APPLIED(long_leaf(9));
	pass_s(3 * DAY_S);
	parent = APPLIED(world_issue(&w, WEB));
	w.ca->received_ms = w.now_ms;
	w.ca->undo_n = CA_PORTION;
	MUST(apply_revoke(w.ca,
	    &(struct ca_revoke){.by = CA_REVOKE_MANY, .many.since_ms = 1}, &out,
	    &err));
	w.ca->received_ms = w.ca->undo_n = 0;
	MUST(ca_revoking(w.ca, &err));
	renewal = APPLIED(world_renew(&w, parent));
	fresh = APPLIED(world_issue(&w, WEB));
	sign_crl(1);
	assert_true(is_revoked(old) && is_revoked(renewal));
	assert_false(is_revoked(fresh));
	assert_int_equal(ca_revoking(w.ca, &err), E_NOTFOUND);
}

TEST(a_read_error_ends_no_sweep_in_silence)
{
	struct ca_entry *first;

	scene_start_offline(3, CA_LEVEL_1_2);
	first = late(cmd_select(1));
	APPLY(journaled(APPLIED(world_issue(&w, WEB))));
	apply_with_read_errors(first);
	apply_with_read_errors(receipt(first, 3));
	apply_with_read_errors(ahead());
	apply_with_read_errors(late(cmd_freeze()));
}

/* ---- Nonces and times of receipt ---- */

TEST(from_level_8_a_nodes_clock_does_not_void_what_it_has_acknowledged)
{
	for (unsigned k = 0; at_level(k); k++) {
		struct ca_entry *order = late(cmd_freeze());

		pass_s(HOUR_S);
		ENTRY(receipt(order, 2), 0, is_8 ? CA_OK : CA_EXPIRED,
		    is_8 ? "" : "has expired");
		ENTRY(late(cmd_select(0)),
		    en->u.admin.expires_ms += CA_ENVELOPE_LIFE_MAX_MS,
		    is_8 ? CA_OK : CA_BAD_FORMAT,
		    is_8 ? "" : "at most one day");
	}
}

TEST(a_command_that_a_quorum_refused_still_counts_from_a_journal)
{
	struct ca_entry *leaf, *order;

	scene_start_offline(3, CA_LEVEL_1_2);
	leaf = journaled(NULL);
	world_bind(leaf);
	c = cmd_revoke(leaf);
	order = world_admin(&w, &c);
	ENTRY(order, 0, CA_NOT_FOUND, "serial");
	assert_int_equal(
	    ca_envelope_find(w.ca, &order->u.admin, &err), E_NOTFOUND);
	APPLY(leaf);
	APPLY(receipt(order, 2));
	assert_true(is_revoked(leaf));
}

TEST(a_journal_is_done_with_a_command_once_a_quorum_or_its_own_node_logged_it)
{
	struct ca_entry *order;

	scene_start_offline(3, CA_LEVEL_1_2);
	c = cmd_freeze();
	order = APPLIED(world_admin(&w, &c));
	MUST(ca_receipt_find(w.ca, receipt(order, 2), &err));

	order = APPLIED(late(cmd_select(0)));
	pass_s(1);
	APPLY(receipt(order, 3));
	MUST(ca_receipt_find(w.ca, receipt(order, 2), &err));
	MUST(ca_receipt_find(w.ca, receipt(order, 3), &err));
	assert_int_equal(
	    ca_receipt_find(w.ca, receipt(order, 1), &err), E_NOTFOUND);
}

/* Logs node 2's receipt, and returns node 3's, a second earlier or later. */
static struct ca_entry *second_receipt(struct ca_admin command, bool earlier)
{
	struct ca_entry *first, *second;

	pass_s(10);
	first = APPLIED(late(command));
	second = receipt(first, 3);
	second->offline_ms = earlier ? w.now_ms - 1000 : w.now_ms + 1000;
	pass_s(10);
	return second;
}

TEST(only_an_earlier_block_or_a_later_selection_adds_to_the_first_receipt)
{
	for (uint32_t level = CA_LEVEL_1_2; level <= CA_LEVEL_1_3; level++) {
		scene_start_offline(3, level);
		ENTRY(second_receipt(
			  cmd_revoke(APPLIED(world_issue(&w, DB))), true),
		    0, CA_REPLAYED, "already applied");
		ENTRY(second_receipt(cmd_select(0), true), 0, CA_REPLAYED,
		    "already applied");
		APPLY(second_receipt(cmd_select(0), false));
		apply_with_read_errors(second_receipt(cmd_freeze(), true));
		ENTRY(second_receipt(
			  cmd_revoke_all(CA_REVOKE_IDENTITY, DB), false),
		    0, CA_REPLAYED, "already applied");
	}
}

static struct ca_admin cmd_suspend(uint64_t node)
{
	return (struct ca_admin){
	    .kind = CA_ADMIN_SUSPEND, .u.suspend = {.nodes = {node}, .n = 1}};
}

TEST(a_second_receipt_adds_nothing_to_the_suspension_of_any_node)
{
	scene_start_offline(3, CA_LEVEL_1_3);
	for (uint64_t node = 1; node <= 3; node++)
		ENTRY(second_receipt(cmd_suspend(node), true), 0, CA_REPLAYED,
		    "already applied");
}

/* Merges a certificate that is dated ahead and expires then.  Returns until
 * when revocations search further back. */
static uint64_t searched_until_s(uint64_t ahead_ms, uint64_t not_after_s)
{
	uint64_t until_s;

	ENTRY(journaled(NULL),
	    (i->offline_ms = w.now_ms + ahead_ms, i->not_after_s = not_after_s),
	    CA_OK, "");
	MUST(meta_number(w.ca, META_AHEAD, &until_s, &err));
	return until_s;
}

TEST(the_longer_search_lasts_until_the_last_certificate_dated_ahead_expires)
{
	uint64_t end_s;

	scene_start_offline(3, CA_LEVEL_1_2);
	end_s = now_s() + DAY_S;
	assert_int_equal(searched_until_s(LATE_AHEAD_MS, end_s), 0);
	assert_int_equal(searched_until_s(HOUR_MS, end_s), end_s);
	assert_int_equal(searched_until_s(HOUR_MS, end_s - 1), end_s);
	assert_int_equal(searched_until_s(HOUR_MS, end_s + 1), end_s + 1);
}

/* ---- What a node takes into its journal ---- */

static enum ca_outcome may_journal(struct ca_admin command)
{
	MUST(ca_may_revoke_late(w.ca, 2, w.now_ms,
	    &world_admin(&w, &command)->u.admin, &w.result, &err));
	return w.result.outcome;
}

TEST(a_node_journals_only_a_lift_or_a_suspension_that_the_merge_will_take)
{
	struct ca_admin lift = cmd_lift(CA_REVOKE_NAMESPACE, "app");

	scene_start_offline(3, CA_LEVEL_1_3);
	lift.u.revoke.block_ids =
	    span_of(world_get(&w, CA_NONCE_LEN), CA_NONCE_LEN);
	EXPECT(may_journal(lift), CA_OK, "");
	lift.u.revoke.by = CA_REVOKE_SERIAL;
	EXPECT(may_journal(lift), CA_BAD_FORMAT, "cannot be lifted");
	EXPECT(may_journal(cmd_suspend(3)), CA_OK, "");
	EXPECT(may_journal(cmd_suspend(9)), CA_NOT_FOUND, "there is no node 9");
}

TEST(a_full_crl_keeps_only_selections_out_of_the_journal_and_only_from_level_8)
{
	for (unsigned k = 0; at_level(k); k++) {
		struct ca_entry *leaf = APPLIED(world_issue(&w, WEB));
		struct ca_crl crl = *ca_view_crl(view(), issuer(1)->key_id);

		crl.frozen_entries = CA_CRL_ENTRIES_MAX;
		MUST(view_put(w.ca, CA_T_CRL,
		    span_of(crl.issuer, CA_KEY_ID_LEN), row_crl, &crl, &err));
		EXPECT(may_journal(cmd_select(0)), is_8 ? CA_CONFLICT : CA_OK,
		    is_8 ? "room for only 0 more" : "");
		EXPECT(may_journal(cmd_revoke(leaf)), CA_OK, "");
	}
}
