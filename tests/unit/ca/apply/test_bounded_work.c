/* All nodes apply an entry at once, so its work must not grow with the log. */
#include "../scene.h"
#include "ca/apply/cover.h"
#include "ca/apply/offline.h"

#define MANY 40

static struct ca_db_ops ops;
static const struct ca_db_ops *real;
static long reads, decodes;
/* This table goes on far beyond its rows, and so do the records.  Each of those
 * is a copy of the record `last`. */
static int endless;
static uint64_t last, copies;
#define END (last + copies)

static enum code get(
    void *db, enum ca_table t, struct span key, struct span *val, struct err *e)
{
	uint8_t at[8];

	reads++;
	if (endless >= 0 && t == CA_T_RECORD && get_u64be(key.p) > last)
		key = number_key(at, last);
	return real->get(db, t, key, val, e);
}

/* The keys of the endless tables end in a number. */
static enum code seek(void *db, enum ca_table t, struct span from, bool after,
    struct span *key, struct span *val, struct err *e)
{
	static uint8_t next[REVOKED_KEY_LEN];
	const size_t len = t == CA_T_REVOKED ? sizeof(next) : from.len;
	uint8_t at[REVOKED_KEY_LEN] = {0};
	uint64_t n;

	reads++;
	if ((int)t != endless)
		return real->seek(db, t, from, after, key, val, e);
	memcpy(at, from.p, from.len);
	n = get_u64be(at + len - 8) + after;
	put_u64be(at + len - 8, n > last ? n : last);
	memcpy(next, at, len);
	*key = span_of(next, len);
	return n > END
		   ? E_NOTFOUND
		   : real->get(db, CA_T_RECORD, number_key(at, last), val, e);
}

static enum code decode(struct span raw, struct ca_entry *out,
    struct wire_memory **mem, struct err *e)
{
	decodes++;
	return fake_crypto().decode(raw, out, mem, e);
}

void before_each(void)
{
	world_started(&w);
	scene_start();
	w.quick = true;
	real = w.ca->db.ops;
	ops = *real;
	ops.get = get;
	ops.seek = seek;
	ops.scan = NULL;
	w.ca->db.ops = &ops;
	w.ca->crypto.decode = decode;
	endless = -1;
}

static void make_endless(enum ca_table t)
{
	endless = (int)t;
	last = w.index;
	copies = 250000;
}

static void issue_many(const char *uri)
{
	for (int k = 0; k < MANY; k++)
		APPLY(world_issue(&w, uri));
}

/* ---- Portions ---- */

static struct ca_result revoked(struct ca_admin command)
{
	struct ca_result out = {0};

	MUST(apply_revoke(w.ca, &command.u.revoke, &out, &err));
	return out;
}

TEST(a_revocation_looks_at_one_portion_of_an_identitys_records)
{
	struct ca_entry *leaf = APPLIED(world_issue(&w, WEB));

	make_endless(leaf->u.issue.pod_uid.len > 0 ? CA_T_POD : CA_T_IDENTITY);
	assert_true(revoked(cmd_revoke(leaf)).revoking);
}

TEST(a_revocation_waits_if_its_entry_has_written_a_portion)
{
	struct ca_entry *leaf = APPLIED(world_issue(&w, WEB));
	bool waits, more;

	w.ca->undo_n = CA_PORTION;
	waits = revoked(cmd_revoke_all(CA_REVOKE_IDENTITY, WEB)).revoking;
	w.ca->undo_n = 0;
	assert_true(waits && !is_revoked(leaf));
	MUST(revoke_go_on(w.ca, &more, &err));
	assert_true(!more && is_revoked(leaf));
}

TEST(the_search_for_istiods_oldest_certificate_ends_after_a_portion)
{
	uint64_t index = UINT64_MAX;

	APPLY(world_issue(&w, WEB));
	make_endless(CA_T_POD);
	MUST(serving_reach_back(w.ca, S(DB), &index, &err));
	assert_int_equal(index, last + CA_PORTION);
}

TEST(a_selection_among_too_many_records_is_refused)
{
	const struct ca_select other = {.ns = S("other")};
	uint64_t *indexes;
	size_t n;

	APPLY(world_issue(&w, WEB));
	make_endless(CA_T_RECORD);
	REFUSED(ca_select_alive(w.ca, &other, &indexes, &n, &err), E_CONFLICT,
	    "more than 200000");
}

TEST(expired_certificates_stop_no_selection_from_level_8_on)
{
	const struct ca_select other = {.ns = S("other")};
	uint64_t *indexes;
	size_t n;

	for (uint32_t level = CA_LEVEL_1_1; level <= CA_LEVEL_1_2; level++) {
		endless = -1;
		scene_start_offline(2, level);
		w.ca->db.ops = &ops;
		en = APPLIED(world_issue(&w, WEB));
		make_endless(CA_T_RECORD);
		w.ca->meta.time_ms = (en->u.issue.not_after_s + 1) * 1000;
		assert_int_equal(
		    ca_select_alive(w.ca, &other, &indexes, &n, &err),
		    level < CA_LEVEL_1_2 ? E_CONFLICT : E_OK);
	}
}

TEST(a_busy_week_stops_no_selection_by_issuer)
{
	struct ca_select by_issuer = {.issuers_n = 1};
	uint64_t *indexes;
	size_t n;

	scene_start_offline(2, CA_LEVEL_1_2);
	w.ca->db.ops = &ops;
	issuer_id(&w, 2, by_issuer.issuers[0]);
	APPLY(world_issue(&w, WEB));
	make_endless(CA_T_RECORD);
	copies = 3000000;
	w.ca->meta.applied = END;
	w.ca->meta.time_ms += 3 * DAY_S * 1000;
	reads = 0;
	MUST(ca_select_alive(w.ca, &by_issuer, &indexes, &n, &err));
	assert_in_range(reads, 2000000, 2001000);
}

TEST(a_node_journals_no_selection_that_is_too_large_but_a_merge_does_not_count)
{
	struct ca_entry *order;

	scene_start_offline(2, CA_LEVEL_1_2);
	w.ca->db.ops = &ops;
	c = cmd_revoke_all(CA_REVOKE_MANY, "");
	c.u.revoke.many.ns = S("other");
	order = world_admin(&w, &c);
	for (uint64_t merged = 0; merged < 2; merged++) {
		endless = -1;
		ENTRY(world_issue(&w, WEB), i->offline_ms = merged * w.now_ms,
		    CA_OK, "");
		make_endless(CA_T_RECORD);
		MUST(ca_may_revoke_late(
		    w.ca, 1, w.now_ms, &order->u.admin, &w.result, &err));
		EXPECT(w.result.outcome, merged ? CA_OK : CA_CONFLICT,
		    merged ? "" : "more than 200000");
	}
	w.ca->received_ms = w.now_ms;
	revoked(c);
	MUST(ca_revoking(w.ca, &err));
}

TEST(a_merge_counts_against_a_selection_at_level_7)
{
	const struct ca_select other = {.ns = S("other")};
	uint64_t *indexes;
	size_t n;

	scene_start_offline(2, CA_LEVEL_1_1);
	w.ca->db.ops = &ops;
	ENTRY(world_issue(&w, WEB), i->offline_ms = w.now_ms, CA_OK, "");
	make_endless(CA_T_RECORD);
	REFUSED(ca_select_alive(w.ca, &other, &indexes, &n, &err), E_CONFLICT,
	    "more than 200000");
}

static void issue_long_lived(void)
{
	add_shared_issuer(SHARED);
	COMMAND(cmd_door(), c.u.set_profile.ttl_max_s = 9 * DAY_S, CA_OK, "");
	APPLY(long_leaf(9));
}

TEST(valid_certificates_that_only_the_sweep_reaches_stop_no_selection)
{
	struct ca_select by_issuer = {.issuers_n = 1};
	uint64_t *indexes;
	size_t n;

	scene_start_offline(2, CA_LEVEL_1_2);
	w.ca->db.ops = &ops;
	issuer_id(&w, 2, by_issuer.issuers[0]);
	issue_long_lived();
	make_endless(CA_T_RECORD);
	w.ca->meta.applied = END;
	w.ca->meta.time_ms += 3 * DAY_S * 1000;
	MUST(ca_select_alive(w.ca, &by_issuer, &indexes, &n, &err));
	assert_int_equal(n, 0);
}

/* The records before the copies stay as they are. */
static enum code seek_all(void *db, enum ca_table t, struct span from,
    bool after, struct span *key, struct span *val, struct err *e)
{
	return (t == CA_T_RECORD && get_u64be(from.p) >= last
		    ? seek
		    : real->seek)(db, t, from, after, key, val, e);
}

TEST(an_old_long_lived_certificate_counts_against_a_selections_limit)
{
	const struct ca_select other = {.ns = S("other")};
	uint64_t *indexes;
	size_t n;

	issue_long_lived();
	pass_s(3 * DAY_S);
	APPLY(world_issue(&w, WEB));
	make_endless(CA_T_RECORD);
	ops.seek = seek_all;
	copies = 200000 - 2;
	MUST(ca_select_alive(w.ca, &other, &indexes, &n, &err));
	copies++;
	REFUSED(ca_select_alive(w.ca, &other, &indexes, &n, &err), E_CONFLICT,
	    "more than 200000");
}

static enum code seek_shared(void *db, enum ca_table t, struct span from,
    bool after, struct span *key, struct span *val, struct err *e)
{
	uint8_t id[CA_KEY_ID_LEN];

	memcpy(id, en->u.issue.issuer, sizeof(id));
	return (t == CA_T_REVOKED && memcmp(from.p, id, sizeof(id)) == 0
		    ? seek
		    : real->seek)(db, t, from, after, key, val, e);
}

TEST(clients_may_fill_half_of_a_shared_issuers_crl)
{
	add_shared_issuer(SHARED);
	COMMAND(cmd_door(), c.u.set_profile.ttl_max_s = 9 * DAY_S, CA_OK, "");
	APPLY(long_leaf(9));
	make_endless(CA_T_REVOKED);
	ops.seek = seek_shared;
	FORBIDS((MUST(crl_check_room(w.ca,
		     &(struct record_row){.long_lived = true,
			 .issuer = span_of(i->issuer, CA_KEY_ID_LEN)},
		     &w.result, &err)),
		    false),
	    CA_QUOTA, "reserved for operators");
}

/* ---- What is not read ---- */

/* received_ms: as in struct ca.  Returns the number of reads. */
static long select_with(struct ca_select s, uint64_t received_ms)
{
	uint64_t *indexes;
	size_t n;

	w.ca->received_ms = received_ms;
	reads = decodes = 0;
	MUST(ca_select_alive(w.ca, &s, &indexes, &n, &err));
	w.ca->received_ms = 0;
	free(indexes);
	return reads;
}

TEST(a_selection_reads_no_record_that_is_too_old_for_it)
{
	const struct ca_select app = {.ns = S("app")};
	long few;

	issue_many(WEB);
	pass_s(60);
	few = select_with((struct ca_select){.since_ms = w.now_ms}, 0);
	assert_true(few + MANY <= select_with(app, 0));
	pass_s(DAY_S + 2 * HOUR_S);
	assert_true(select_with(app, 0) < few + MANY / 2);
	assert_true(select_with(app, w.now_ms + 1000) < few + MANY / 2);
	/* A late revocation looks back from when it arrived, up to a week. */
	assert_true(select_with(app, 1) > few + MANY / 2);
	pass_s(CA_CRL_LIFE_S);
	assert_true(select_with(app, 1) < few + MANY / 2);
}

TEST(a_selection_decodes_an_entry_only_for_what_its_row_lacks)
{
	COMMAND(
	    cmd_policy(), c.u.set_policy.offline_window_s = DAY_S, CA_OK, "");
	APPLY(world_issue(&w, WEB));
	select_with((struct ca_select){.ns = S("app")}, 0);
	assert_int_equal(decodes, 0);
	select_with((struct ca_select){.ns = S("x"), .cluster = S("east")}, 0);
	assert_int_equal(decodes, 0);
	select_with((struct ca_select){.cluster = S("east")}, 0);
	assert_int_equal(decodes, 1);
}

TEST(a_selection_by_cluster_decodes_no_expired_certificate)
{
	APPLY(world_issue(&w, WEB));
	pass_s(HOUR_S + 1);
	select_with((struct ca_select){.cluster = S("east")}, 0);
	assert_int_equal(decodes, 0);
}

TEST(a_selection_by_namespace_looks_up_no_parent)
{
	const struct ca_select app = {.ns = S("app")};
	struct ca_entry *first;
	long before;

	APPLY(world_issue(&w, WEB));
	first = APPLIED(world_issue(&w, "spiffe://td/ns/other/sa/web"));
	before = select_with(app, 0);
	for (int k = 0; k < MANY; k++)
		APPLY(world_renew(&w, first));
	assert_true(select_with(app, 0) < before + 2L * MANY);
}

TEST(a_serial_that_is_revoked_again_costs_no_second_walk)
{
	struct ca_entry *first = APPLIED(world_issue(&w, WEB));

	issue_many(WEB);
	ORDER(cmd_revoke(first));
	reads = 0;
	assert_int_equal(revoked(cmd_revoke(first)).revoked_before, 1);
	assert_true(reads < MANY);
}

TEST(a_search_by_prefix_ends_behind_that_prefix)
{
	uint8_t low[CA_SERIAL_LEN] = {0}, got[CA_SERIAL_LEN];

	issue_many(WEB);
	reads = 0;
	REFUSED(
	    ca_serial_among(w.ca, low, low, got, &err), E_NOTFOUND, "prefix");
	assert_true(reads < MANY);
}

TEST(the_search_for_the_previous_record_begins_near_it)
{
	struct ca_record record;

	issue_many(WEB);
	reads = 0;
	MUST(ca_record_prev(w.ca, S(WEB), w.index + 1, &record, &err));
	assert_int_equal(record.index, w.index);
	assert_true(reads <= 6);
}

TEST(no_row_is_read_for_a_name_that_a_request_lacks_or_a_level_without_rows)
{
	const uint32_t level = w.ca->meta.level;

	reads = 0;
	MUST(block_check(w.ca, SPAN_EMPTY, SPAN_EMPTY, &w.result, &err));
	w.ca->meta.level = CA_LEVEL_1_0;
	MUST(cover_prune(w.ca, w.now_ms, &err));
	assert_int_equal(sweep_pending(w.ca, &err), E_NOTFOUND);
	w.ca->meta.level = level;
	assert_int_equal(reads, 0);
}
