/* Whose journal the log still waits for, and which late entries it takes. */
#include "../scene.h"
#include "ca/apply/offline.h"

static void set_window(uint64_t hours)
{
	COMMAND(cmd_policy(), c.u.set_policy.offline_window_s = hours * HOUR_S,
	    CA_OK, "");
}

/* Node 2's statement is the older one. */
void before_each(void)
{
	world_started(&w);
	scene_start();
	add_node(2);
	set_window(24);
	sign_crl(2);
	sign_crl(1);
}

static uint64_t oldest(void)
{
	const struct ca_node *n = offline_oldest(view(), w.now_ms);

	return n != NULL ? n->id : 0;
}

/* Of node 2, now; parent may be NULL. */
static struct ca_entry *journaled(const struct ca_entry *parent)
{
	struct ca_entry *entry =
	    parent != NULL ? world_renew(&w, parent) : world_issue(&w, WEB);

	issuer_id(&w, 2, entry->u.issue.issuer);
	entry->u.issue.offline_ms = w.now_ms;
	return entry;
}

static struct ca_entry *late(struct ca_admin command)
{
	struct ca_entry *entry = world_admin(&w, &command);

	entry->proposer = 2;
	entry->offline_ms = w.now_ms;
	return entry;
}

static struct ca_admin cmd_select(struct ca_select many)
{
	return (struct ca_admin){.kind = CA_ADMIN_REVOKE,
	    .u.revoke = {.by = CA_REVOKE_MANY, .many = many}};
}

static struct ca_admin cmd_block(void)
{
	return cmd_revoke_all(CA_REVOKE_IDENTITY, DB);
}

TEST(a_nodes_statement_is_its_newest_signed_crl)
{
	const uint64_t first_ms = ca_complete_ms(view(), 2);

	for (uint64_t n = 3; n < 6; n++)
		ORDER(cmd_issuer_of(n, 2));
	for (uint64_t n = 3; n < 6; n++) {
		sign_crl(n);
		assert_int_equal(ca_complete_ms(view(), 2), w.now_ms);
	}
	assert_true(first_ms < w.now_ms);
	add_node(6);
	APPLY(world_freeze(&w, 6));
	assert_int_equal(ca_complete_ms(view(), 6), 0);
	assert_int_equal(ca_offline_window_s(view(), 6), 0);
}

TEST(a_lowered_window_holds_until_the_node_signs_a_crl)
{
	set_window(0);
	assert_int_equal(oldest(), 2);
	sign_crl(2);
	assert_int_equal(oldest(), 1);
	set_window(48);
	assert_int_equal(ca_offline_window_s(view(), 1), 48 * HOUR_S);
	set_window(0);
	sign_crl(1);
	sign_crl(2);
	set_window(0);
	assert_int_equal(oldest(), 0);
}

TEST(the_log_waits_only_for_members_that_can_still_sign_a_crl)
{
	const uint64_t second_ms = ca_complete_ms(view(), 2);

	add_node(3);
	assert_int_equal(oldest(), 2);
	assert_int_equal(offline_horizon_ms(view(), w.now_ms), second_ms);
	ORDER(cmd_remove_node(2));
	assert_int_equal(oldest(), 1);
	assert_int_equal(
	    offline_horizon_ms(view(), w.now_ms), ca_complete_ms(view(), 1));
	must_by_force(cmd_revoke_issuer(&w, 1, fake_root_crl(&w, 2, 1)));
	assert_int_equal(oldest(), 0);
}

TEST(the_horizon_is_the_oldest_statement_and_only_with_a_window)
{
	sign_crl(2);
	pass_s(10);
	assert_int_equal(
	    offline_horizon_ms(view(), w.now_ms), ca_complete_ms(view(), 1));
	pass_s(30 * DAY_S);
	assert_int_equal(cover_horizon_ms(view(), w.now_ms),
	    w.now_ms - CA_CRL_LIFE_S * 1000ULL);
	scene_start();
	sign_crl(1);
	pass_s(10);
	assert_int_equal(offline_horizon_ms(view(), w.now_ms), w.now_ms);
}

TEST(a_late_certificate_is_a_workloads_or_a_nodes_from_a_nodes_issuer)
{
	COMMAND(cmd_policy(),
	    (c.u.set_policy.delegated_ttl_s = 365 * DAY_S,
		c.u.set_policy.offline_window_s = DAY_S),
	    CA_OK, "");
	ORDER(cmd_delegate(&w, "east", "issuer7"));
	ENTRY(journaled(NULL), issuer_id(&w, 7, i->issuer),
	    CA_ISSUER_NOT_ACTIVE, "not registered");
	ENTRY(journaled(NULL), issuer_id(&w, 8, i->issuer),
	    CA_ISSUER_NOT_ACTIVE, "not registered");
	ENTRY(journaled(NULL), i->profile = CA_PROFILE_DOOR, CA_NOT_ALLOWED,
	    "only workloads and nodes");
	ENTRY(journaled(NULL), i->uri = SPAN_EMPTY, CA_NOT_ALLOWED,
	    "only workloads and nodes");
}

TEST(a_merge_is_noted_once_and_not_for_a_certificate_without_an_identity)
{
	ENTRY(journaled(NULL),
	    (i->profile = CA_PROFILE_NODE, i->uri = SPAN_EMPTY,
		i->dns[i->dns_n++] = S("node2.example")),
	    CA_OK, "");
	assert_int_equal(view()->merged_ms, 0);
	APPLY(journaled(NULL));
	APPLY(journaled(NULL));
	assert_false(w.result.view_changed);
}

TEST(istiods_late_certificate_is_listed_as_istiods)
{
	struct record_row row;

	ENTRY(journaled(NULL),
	    (i->profile = CA_PROFILE_NAMED, i->via = CA_VIA_POD), CA_OK, "");
	MUST(serving_next(w.ca, 0, &row, &err));
	assert_int_equal(row.record.index, w.index);
}

TEST(a_time_of_issuance_in_the_future_does_not_extend_renewals)
{
	struct ca_entry *ahead = journaled(NULL);

	ENTRY(ahead,
	    (i->offline_ms += 10 * DAY_S * 1000, i->not_after_s += 2 * DAY_S),
	    CA_OK, "");
	pass_s(DAY_S + 1);
	ENTRY(world_renew(&w, ahead), 0, CA_NOT_ALLOWED,
	    "renewal by certificate");
}

TEST(a_parent_from_the_journal_stands_in_for_one_in_the_log)
{
	struct ca_entry *parent = journaled(NULL);
	const struct ca_unlogged unlogged = {
	    &parent->u.issue, {.token_ms = w.now_ms - 5}};
	struct ca_lineage lineage;

	world_bind(parent);
	MUST(ca_may_issue_after(w.ca, 2, w.now_ms, &journaled(parent)->u.issue,
	    &unlogged, NULL, &lineage, &w.result, &err));
	EXPECT(w.result.outcome, CA_OK, "");
	assert_int_equal(lineage.token_ms, w.now_ms - 5);
}

TEST(a_late_revocation_reached_a_member_in_the_past_and_before_it_expired)
{
	ENTRY(late(cmd_block()), en->proposer = 9, CA_NOT_ALLOWED,
	    "not a member");
	MUST(ca_may_revoke_late(
	    w.ca, 9, w.now_ms, &en->u.admin, &w.result, &err));
	EXPECT(w.result.outcome, CA_NOT_ALLOWED, "not a member");
	ENTRY(late(cmd_block()), en->offline_ms += LATE_AHEAD_MS + 1,
	    CA_BAD_FORMAT, "in the future");
	ORDER(cmd_remove_node(2));
	ENTRY(late(cmd_block()), 0, CA_NOT_ALLOWED, "not a member");
}

TEST(a_command_that_was_applied_is_not_applied_again_from_a_journal)
{
	struct ca_entry *twice = late(cmd_block());

	APPLY(twice);
	MUST(ca_envelope_find(w.ca, &twice->u.admin, &err));
	MUST(ca_may_revoke_late(
	    w.ca, 2, w.now_ms, &twice->u.admin, &w.result, &err));
	EXPECT(w.result.outcome, CA_REPLAYED, "already applied");
}

/* The parent is of node 1's issuer, and expired before the revocation. */
static bool covers_renewal(uint64_t issuer_n, uint64_t since_ms, uint64_t age_s)
{
	struct ca_entry *parent = APPLIED(world_issue(&w, WEB));
	struct ca_select many = {.since_ms = since_ms, .issuers_n = 1};

	pass_s(age_s);
	issuer_id(&w, issuer_n, many.issuers[0]);
	ORDER(cmd_select(many));
	pass_s(10);
	return is_revoked(APPLIED(journaled(parent)));
}

TEST(a_selection_covers_the_renewal_of_what_it_selected)
{
	assert_true(covers_renewal(1, 0, 2 * DAY_S));
}

TEST(a_selection_covers_no_renewal_of_another_issuers_certificate)
{
	assert_false(covers_renewal(2, 0, 2 * DAY_S));
}

TEST(a_selection_covers_no_renewal_of_what_came_before_its_start)
{
	assert_false(covers_renewal(1, w.now_ms + 1, 2 * DAY_S));
}

TEST(a_selection_covers_no_renewal_of_what_no_crl_would_list_any_more)
{
	assert_false(covers_renewal(1, 0, 8 * DAY_S));
}

TEST(each_selection_is_compared_with_a_renewal)
{
	struct ca_entry *parent = APPLIED(world_issue(&w, WEB)), *renewal;

	pass_s(2 * DAY_S);
	renewal = journaled(parent);
	ORDER(cmd_select((struct ca_select){.ns = S("other")}));
	ORDER(cmd_select((struct ca_select){.ns = S("app")}));
	assert_true(is_revoked(APPLIED(renewal)));
}

TEST(a_late_selection_takes_what_was_issued_before_it_arrived_with_renewals)
{
	struct ca_entry *before = APPLIED(world_issue(&w, WEB));
	struct ca_entry *merged = journaled(NULL), *renewed, *after;
	struct ca_entry *order =
	    late(cmd_select((struct ca_select){.ns = S("app")}));

	pass_s(10);
	renewed = APPLIED(world_renew(&w, before));
	after = APPLIED(world_issue(&w, WEB));
	APPLY(merged);
	APPLY(order);
	assert_true(is_revoked(before) && is_revoked(renewed));
	assert_true(is_revoked(merged));
	assert_false(is_revoked(after));
}

TEST(a_selections_start_is_compared_with_the_time_of_issuance)
{
	struct ca_entry *early = journaled(NULL);

	pass_s(10);
	APPLY(early);
	ORDER(cmd_select((struct ca_select){.since_ms = w.now_ms - 5000}));
	assert_false(is_revoked(early));
}

TEST(a_read_error_is_not_taken_for_the_absence_of_a_revocation)
{
	struct ca_entry *parent = APPLIED(world_issue(&w, WEB));

	ORDER(cmd_block());
	c = cmd_lift(CA_REVOKE_IDENTITY, DB);
	apply_with_read_errors(world_admin(&w, &c));
	ORDER(cmd_select((struct ca_select){.ns = S("other")}));
	apply_with_read_errors(journaled(parent));
	apply_with_read_errors(late(cmd_block()));
	pass_s(2);
	apply_with_read_errors(world_freeze(&w, 1));
}

TEST(a_damaged_key_among_the_kept_revocations_is_an_error)
{
	put_raw(CA_T_LATE, S("\x02short"), SPAN_EMPTY);
	REFUSED(cover_prune(w.ca, 0, &err), E_CORRUPT, "LATE table");
}

TEST(a_late_certificate_has_its_issuers_signature)
{
	ENTRY(journaled(NULL), i->signature = S("forged"), CA_BAD_SIGNATURE,
	    "did not sign");
}

TEST(what_an_agent_got_offline_after_its_block_is_revoked_at_the_merge)
{
	ORDER(cmd_block());
	ENTRY(journaled(NULL),
	    (i->via = CA_VIA_POD, i->pod_uid = S("pod"),
		i->agent_uid = S("agent"),
		i->requester = S("system:serviceaccount:app:db")),
	    CA_OK, "");
	assert_true(is_revoked(en));
}

TEST(a_command_that_no_operator_signed_leaves_no_nonce)
{
	const size_t before = mem_count(&w.mem, CA_T_NONCE);

	c = cmd_block();
	ENTRY(world_envelope(&w, &c, 1), world_sign(&w, en, "nobody"),
	    CA_NOT_OPERATOR, "");
	assert_int_equal(mem_count(&w.mem, CA_T_NONCE), before);
}

TEST(a_late_command_may_repeat_only_one_that_was_refused)
{
	c = cmd_block();
	APPLY(world_admin(&w, &c));
	w.ca->received_ms = w.now_ms;
	w.result = (struct ca_result){0};
	MUST(envelope_check(w.ca, &en->u.admin, w.now_ms, &w.result, &err));
	w.ca->received_ms = 0;
	EXPECT(w.result.outcome, CA_REPLAYED, "already applied");
}
