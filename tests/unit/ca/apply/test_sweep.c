/* Which logged certificates a journaled revocation takes, and which it does not
 * even decode.  Node 1 has the quorum, and nodes 2 and 3 are each alone. */
#include "../scene.h"
#include "ca/apply/cover.h"
#include "ca/apply/offline.h"
#include "ca/apply/offline_crl.h"
#include "ca/model/istiod_names.h"

#define AGENT "spiffe://td/ns/mesh/sa/ztunnel"
#define ISTIOD "spiffe://td/ns/app/sa/istiod"
#define MANY 20

static struct ca_db_ops ops;
static long seeks, decodes;

static enum code seek(void *db, enum ca_table t, struct span from, bool after,
    struct span *key, struct span *val, struct err *e)
{
	seeks += t == CA_T_RECORD || t == CA_T_POD;
	return mem_db(db).ops->seek(db, t, from, after, key, val, e);
}

static enum code decode(struct span raw, struct ca_entry *out,
    struct wire_memory **mem, struct err *e)
{
	decodes++;
	return fake_crypto().decode(raw, out, mem, e);
}

static void start(uint32_t level)
{
	scene_start_offline(3, level);
	ops = *w.ca->db.ops;
	ops.seek = seek;
	w.ca->db.ops = &ops;
	w.ca->crypto.decode = decode;
}

static void apply_counted(struct ca_entry *entry)
{
	seeks = decodes = 0;
	APPLY(entry);
}

/* This and the next two take a second. */
static struct ca_entry *of_pod(const char *uri)
{
	struct ca_entry *entry = world_issue(&w, uri);

	entry->u.issue.pod_uid = S("pod");
	entry->u.issue.not_after_s = now_s() + DAY_S;
	world_bind(entry);
	w.now_ms += 1000;
	return entry;
}

static struct ca_entry *journaled(struct ca_entry *entry)
{
	issuer_id(&w, 2, entry->u.issue.issuer);
	entry->u.issue.offline_ms = w.now_ms += 1000;
	entry->u.issue.not_after_s = now_s() + DAY_S;
	return entry;
}

static struct ca_entry *receipt(const struct ca_entry *envelope, uint64_t node)
{
	struct ca_entry *entry = world_entry(&w, CA_ADMIN);

	*entry = *envelope;
	entry->proposer = node;
	entry->offline_ms = w.now_ms += 1000;
	return entry;
}

static struct ca_entry *late(struct ca_admin command)
{
	return receipt(world_admin(&w, &command), 2);
}

static struct ca_entry *late_lift(const struct ca_entry *block)
{
	struct ca_admin lift = block->u.admin.commands[0];

	lift.kind = CA_ADMIN_LIFT_BLOCK;
	lift.u.revoke.block_ids = span_of(block->u.admin.nonce, CA_NONCE_LEN);
	return late(lift);
}

static struct ca_admin cmd_select(struct ca_select many)
{
	return (struct ca_admin){.kind = CA_ADMIN_REVOKE,
	    .u.revoke = {.by = CA_REVOKE_MANY, .many = many}};
}

static struct ca_select issued_by(uint64_t node)
{
	struct ca_select many = {.issuers_n = 1};

	issuer_id(&w, node, many.issuers[0]);
	return many;
}

/* ---- Selections ---- */

static struct ca_entry *serving(void)
{
	struct ca_entry *entry = world_issue(&w, ISTIOD);

	entry->u.issue.profile = CA_PROFILE_NAMED;
	entry->u.issue.via = CA_VIA_POD;
	entry->u.issue.dns[entry->u.issue.dns_n++] = S("istiod.app.svc");
	entry->u.issue.not_after_s = now_s() + 5 * DAY_S;
	return entry;
}

TEST(a_selection_takes_old_and_new_certificates_of_every_lifetime)
{
	struct ca_entry *leaf[5];

	start(CA_LEVEL_1_2);
	c = (struct ca_admin){
	    .kind = CA_ADMIN_SET_POLICY, .u.set_policy = view()->policy};
	c.u.set_policy.istiod_ttl_s = 5 * DAY_S;
	must(c);
	ORDER(cmd_profile(ISTIOD_PROFILE, "app/istiod", "istiod.app.svc"));
	add_shared_issuer(SHARED);
	COMMAND(cmd_door(), c.u.set_profile.ttl_max_s = 9 * DAY_S, CA_OK, "");
	leaf[0] = APPLIED(serving());
	leaf[1] = APPLIED(long_leaf(9));
	pass_s(3 * DAY_S);
	leaf[2] = APPLIED(of_pod(WEB));
	leaf[3] = APPLIED(long_leaf(9));
	leaf[4] = APPLIED(serving());
	APPLY(late(cmd_select((struct ca_select){.since_ms = 1})));
	for (size_t k = 0; k < ROWS(leaf); k++)
		assert_true(is_revoked(leaf[k]));
}

TEST(a_selection_reads_each_recent_record_once_and_no_old_one)
{
	start(CA_LEVEL_1_2);
	for (int k = 0; k < 5 * MANY; k++)
		APPLY(of_pod(WEB));
	pass_s(3 * DAY_S);
	for (int k = 0; k < 2 * MANY; k++)
		APPLY(of_pod(WEB));
	apply_counted(late(cmd_select((struct ca_select){.ns = S("other")})));
	assert_in_range(seeks, 2 * MANY, 4 * MANY);
	assert_int_equal(decodes, 0);
}

/* Node 2 renews the certificate daily.  Returns the last renewal. */
static struct ca_entry *renewed(struct ca_entry *leaf, unsigned days)
{
	for (unsigned k = 0; k < days; k++) {
		pass_s(DAY_S - HOUR_S);
		leaf = APPLIED(journaled(world_renew(&w, leaf)));
	}
	return leaf;
}

TEST(a_selection_takes_the_renewals_of_what_was_valid_when_it_arrived)
{
	struct ca_entry *leaf, *order;

	start(CA_LEVEL_1_2);
	leaf = APPLIED(of_pod(WEB));
	order = late(cmd_select((struct ca_select){.ns = S("app")}));
	leaf = renewed(leaf, 2);
	APPLY(order);
	assert_true(is_revoked(leaf));
}

TEST(a_selection_by_issuer_takes_the_renewals_of_what_had_expired_before)
{
	struct ca_entry *leaf;

	start(CA_LEVEL_1_2);
	leaf = renewed(APPLIED(of_pod(WEB)), 3);
	APPLY(late(cmd_select(issued_by(1))));
	assert_true(is_revoked(leaf));
}

TEST(a_quorum_sweeps_only_by_issuer_and_while_a_journal_may_come)
{
	const struct ca_select app = {.ns = S("app")}, first = issued_by(1);

	start(CA_LEVEL_1_2);
	assert_int_equal(sweep_reach_s(view(), &first, w.now_ms), 7 * DAY_S);
	assert_int_equal(sweep_reach_s(view(), &app, w.now_ms), 0);
	ORDER(cmd_policy());
	for (uint64_t node = 1; node <= 3; node++)
		sign_crl(node);
	assert_int_equal(sweep_reach_s(view(), &first, w.now_ms), 0);
}

/* One node may still have a record that another has cleared away. */
TEST(an_unfinished_sweep_passes_over_what_has_been_pruned_since)
{
	struct record_row row = {0};
	enum ca_reason reason;

	start(CA_LEVEL_1_2);
	COMMAND(
	    cmd_policy(), c.u.set_policy.retention_s = 30 * DAY_S, CA_OK, "");
	issue_fill_row(&row, &APPLIED(of_pod(WEB))->u.issue);
	c = cmd_select(issued_by(1));
	w.ca->received_ms = w.now_ms;
	w.ca->undo_n = CA_PORTION;
	MUST(apply_revoke(w.ca, &c.u.revoke, &w.result, &err));
	w.ca->received_ms = w.ca->undo_n = 0;
	pass_s(31 * DAY_S);
	assert_true(ca_pruned(w.ca) > 0);
	MUST(sweep_pending(w.ca, &err));
	MUST(ca_revoking_finish(w.ca, &err));
	assert_int_equal(cover_known(w.ca, &row, &reason, &err), E_NOTFOUND);
}

TEST(in_the_journals_order_only_a_selection_takes_what_is_dated_after_it)
{
	/* A suspension's node overlays the kind of a revocation. */
	const struct ca_admin commands[] = {
	    {.kind = CA_ADMIN_SUSPEND,
		.u.suspend = {.nodes = {CA_REVOKE_MANY}, .n = 1}},
	    cmd_revoke_all(CA_REVOKE_NAMESPACE, "app"),
	    cmd_select((struct ca_select){.ns = S("app")}),
	};
	struct ca_entry *leaf;

	start(CA_LEVEL_1_3);
	ENTRY(journaled(of_pod(WEB)), i->offline_ms += 30000, CA_OK, "");
	leaf = en;
	APPLY(late(commands[2]));
	for (size_t k = 0; k < ROWS(commands); k++) {
		MUST(ca_select_in_order(
		    w.ca, &world_admin(&w, &commands[k])->u.admin, &err));
		assert_int_equal(is_revoked(leaf), k == 2);
	}
}

/* ---- Blocks ---- */

TEST(a_block_takes_what_an_agent_of_its_account_has_requested_since_it_arrived)
{
	struct ca_entry *block, *leaf;

	start(CA_LEVEL_1_2);
	block = late(cmd_revoke_all(CA_REVOKE_IDENTITY, AGENT));
	leaf = journaled(world_issue(&w, WEB));
	leaf->u.issue.requester = S("system:serviceaccount:mesh:ztunnel");
	leaf->u.issue.agent_uid = S("agent");
	APPLY(leaf);
	apply_with_read_errors(block);
	assert_true(is_revoked(leaf));
}

TEST(a_block_takes_what_a_pod_of_its_account_has_enrolled_since_it_arrived)
{
	struct ca_entry *block, *leaf;

	start(CA_LEVEL_1_2);
	ORDER(cmd_door());
	block = late(cmd_revoke_all(CA_REVOKE_IDENTITY, WEB));
	ENTRY(door_leaf(),
	    (i->pod_uid = S("pod"), i->via = CA_VIA_TOKEN,
		i->cluster = S("east"), i->requester = S(WEB)),
	    CA_OK, "");
	leaf = en;
	APPLY(block);
	assert_true(is_revoked(leaf));
}

TEST(a_standing_block_of_an_identity_decodes_no_pods_own_certificate)
{
	struct ca_entry *block;

	start(CA_LEVEL_1_3);
	block = late(cmd_revoke_all(CA_REVOKE_IDENTITY, WEB));
	APPLY(of_pod(WEB));
	APPLY(of_pod(DB));
	apply_counted(block);
	assert_int_equal(w.result.revoked, 1);
	assert_int_equal(decodes, 0);
}

TEST(a_lifted_block_of_an_identity_takes_its_older_certificates_and_renewals)
{
	struct ca_entry *leaf, *block, *lift;

	start(CA_LEVEL_1_3);
	leaf = APPLIED(of_pod(WEB));
	APPLY(of_pod(DB));
	block = late(cmd_revoke_all(CA_REVOKE_IDENTITY, WEB));
	lift = late_lift(block);
	leaf = renewed(leaf, 2);
	APPLY(lift);
	apply_counted(block);
	assert_true(is_revoked(leaf));
	assert_int_equal(decodes, 3); /* all but DB's */
}

TEST(an_earlier_receipt_decodes_nothing_that_was_logged_before_it)
{
	static const struct {
		uint32_t level;
		enum ca_revoke_by by;
		const char *what;
	} rows[] = {{CA_LEVEL_1_2, CA_REVOKE_IDENTITY, WEB},
	    {CA_LEVEL_1_3, CA_REVOKE_NAMESPACE, "app"}};

	for (size_t k = 0; k < ROWS(rows); k++) {
		struct ca_entry *early;

		start(rows[k].level);
		APPLY(world_issue(&w, WEB));
		early = late(cmd_revoke_all(rows[k].by, rows[k].what));
		APPLY(receipt(early, 3));
		apply_counted(early);
		assert_int_equal(decodes, 0);
	}
}

TEST(a_pods_block_covers_all_times_and_so_keeps_no_earlier_period)
{
	struct ca_entry *early;

	start(CA_LEVEL_1_2);
	early = late(cmd_revoke_all(CA_REVOKE_POD, "pod"));
	pass_s(60);
	ORDER(cmd_revoke_all(CA_REVOKE_POD, "pod"));
	APPLY(early);
	assert_int_equal(mem_count(&w.mem, CA_T_LATE), 0);
}

/* ---- Certificates that are logged after the revocation ---- */

TEST(only_a_selection_of_level_7_decodes_ancestors_and_only_those_it_may_take)
{
	static const struct {
		uint32_t level;
		const char *ns;
		bool from_now, decodes_all;
	} rows[] = {
	    {CA_LEVEL_1_1, "app", .decodes_all = true},
	    {CA_LEVEL_1_1, "app", .from_now = true},
	    {CA_LEVEL_1_1, "other", .decodes_all = false},
	    {CA_LEVEL_1_2, "app", .decodes_all = false},
	};

	for (size_t k = 0; k < ROWS(rows); k++) {
		struct ca_select many;
		struct ca_entry *leaf;

		start(rows[k].level);
		leaf = APPLIED(of_pod(WEB));
		for (int n = 0; n < MANY; n++)
			leaf = APPLIED(journaled(world_renew(&w, leaf)));
		many = issued_by(3);
		many.ns = S(rows[k].ns);
		many.since_ms = rows[k].from_now ? ++w.now_ms : 0;
		ORDER(cmd_select(many));
		apply_counted(journaled(world_renew(&w, leaf)));
		assert_false(is_revoked(en));
		assert_int_equal(decodes >= MANY, rows[k].decodes_all);
	}
}

TEST(from_level_8_a_certificate_is_not_taken_to_be_newer_than_its_record)
{
	for (uint32_t level = CA_LEVEL_1_1; level <= CA_LEVEL_1_2; level++) {
		start(level);
		ORDER(cmd_select(
		    (struct ca_select){.since_ms = w.now_ms + HOUR_S * 1000}));
		ENTRY(journaled(of_pod(WEB)),
		    i->offline_ms += 2 * HOUR_S * 1000, CA_OK, "");
		assert_int_equal(is_revoked(en), level == CA_LEVEL_1_1);
	}
}

/* ---- How far back ---- */

TEST(a_certificate_that_is_dated_ahead_widens_the_search_only_until_it_expires)
{
	uint64_t logged, from;

	start(CA_LEVEL_1_2);
	ENTRY(journaled(of_pod(WEB)),
	    (i->offline_ms += DAY_S * 1000, i->not_after_s += DAY_S), CA_OK,
	    "");
	logged = w.index;
	pass_s(2 * DAY_S);
	MUST(oldest_alive(w.ca, 0, 0, &from, &err));
	assert_true(from <= logged);
	pass_s(1);
	MUST(oldest_alive(w.ca, 0, 0, &from, &err));
	assert_true(from > logged);
}

TEST(no_revocation_is_kept_for_a_node_that_was_removed_over_a_week_ago)
{
	start(CA_LEVEL_1_2);
	ORDER(cmd_remove_node(2));
	pass_s(7 * DAY_S);
	sign_crl(1);
	sign_crl(3);
	assert_int_equal(
	    cover_horizon_ms(view(), w.now_ms), ca_complete_ms(view(), 1));
}

TEST(no_revocation_is_kept_for_a_node_whose_issuer_is_revoked)
{
	start(CA_LEVEL_1_2);
	must_by_force(cmd_revoke_issuer(&w, 1, fake_root_crl(&w, 2, 1)));
	assert_int_equal(
	    cover_horizon_ms(view(), w.now_ms), ca_complete_ms(view(), 2));
}
