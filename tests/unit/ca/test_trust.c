/* test_trust.c -- who is trusted follows from the signed entries, all of them
 * and in order, whoever computes it (TRUST rule 2). */
#include "ca/internal.h"
#include "one.h"

/* Genesis and four acts; between them a token, and a refusal. */
static void some_trust(void)
{
	must(cmd_node(&w, 2));
	must(cmd_issuer(&w, 2));
	must(cmd_token(&w, "s"));
	assert_int_equal(world_do(&w, cmd_cluster(&w, "Bad")), CA_BAD_FORMAT);
	must(cmd_cluster(&w, "west"));
	must(cmd_operator(&w, "bob"));
}

/* ---- The chain ---- */

TEST(trust_is_changed_as_it_was_seen)
{
	struct ca_admin west = cmd_cluster(&w, "west"), s = cmd_token(&w, "s");
	struct ca_admin both[2] = {west, s};
	struct ca_entry *en = world_admin(&w, &west), *late, *mixed;

	late = world_admin(&w, &west);
	must(cmd_cluster(&w, "north"));
	assert_int_equal(world_apply(&w, late), CA_STALE);
	assert_int_equal(w.result.code, E_STALE);
	en->u.admin.chain = SPAN_EMPTY;
	assert_int_equal(world_apply(&w, en), CA_STALE);
	must(west);

	/* what changes no trust may come at any time, and says so */
	en = world_admin(&w, &s);
	assert_int_equal(en->u.admin.chain.len, 0);
	must(cmd_cluster(&w, "south"));
	assert_int_equal(world_apply(&w, en), CA_OK);
	en = world_admin(&w, &s);
	en->u.admin.chain = world_text(&w, "%32s", "chain");
	assert_int_equal(world_apply(&w, en), CA_BAD_FORMAT);
	mixed = world_envelope(&w, both, 2);
	world_sign(&w, mixed, "alice");
	assert_int_equal(world_apply(&w, mixed), CA_BAD_FORMAT);
}

TEST(the_chain_is_what_the_formats_say)
{
	struct ca_trust_entry t = {0};
	uint8_t chain[SHA256_LEN] = {0}, number[8];
	struct ca_view *v;
	int n = 0;

	some_trust();
	while (ca_trust_next(w.ca, t.index, &t, &err) == E_OK) {
		struct sha256 h;

		sha256_init(&h);
		sha256_add(&h, chain, SHA256_LEN);
		put_u64be(number, t.index);
		sha256_add(&h, number, 8);
		put_u64be(number, t.time_ms);
		sha256_add(&h, number, 8);
		sha256_add(&h, t.raw.p, t.raw.len);
		sha256_end(&h, chain);
		n++;
	}
	assert_int_equal(n, 5);
	v = world_view(&w);
	assert_memory_equal(v->chain, chain, SHA256_LEN);
	assert_int_equal(v->trust_index, w.index);
	ca_view_unref(v);
}

/* ---- The replay ---- */

/* The nth trust entry is left out (0: none); the code of the last one taken. */
static enum code replay(int without, struct ca_replay **out, struct err *e)
{
	struct ca_trust_entry t = {0};
	enum code rc = ca_replay_open(out, fake_crypto(), e);
	int n = 0;

	while (rc == E_OK && ca_trust_next(w.ca, t.index, &t, e) == E_OK)
		if (++n != without)
			rc = ca_replay_take(*out, &t, e);
	return rc;
}

TEST(a_replay_sees_what_replicas_see)
{
	const struct ca_view *seen;
	struct ca_replay *r;
	struct ca_view *v;

	some_trust();
	MUST(replay(0, &r, &err));
	MUST(ca_replay_view(r, &seen, &err));
	v = world_view(&w);
	assert_memory_equal(seen->chain, v->chain, SHA256_LEN);
	assert_int_equal(seen->trust_index, v->trust_index);
	assert_int_equal(seen->nodes_n, 2);
	assert_int_equal(seen->issuers_n, 2);
	assert_int_equal(seen->issuers[1].added_ms, v->issuers[1].added_ms);
	assert_int_equal(seen->clusters_n, 2);
	assert_int_equal(seen->operators_n, 2);
	ca_view_unref(v);
	ca_replay_close(r);
}

TEST(nothing_can_be_left_out)
{
	some_trust();
	for (int without = 1; without <= 4; without++) {
		struct ca_replay *r;

		assert_int_equal(replay(without, &r, &err), E_DENIED);
		ca_replay_close(r);
	}
}

TEST(only_what_changes_trust_is_replayed)
{
	struct ca_admin s = cmd_token(&w, "s");
	const struct ca_view *v;
	struct ca_record rec;
	struct ca_replay *r;

	MUST(replay(0, &r, &err));
	assert_int_equal(world_apply(&w, world_admin(&w, &s)), CA_OK);
	MUST(ca_record_get(w.ca, w.index, &rec, &err));
	assert_int_equal(
	    ca_replay_take(r,
		&(struct ca_trust_entry){rec.index, rec.time_ms, rec.raw},
		&err),
	    E_DENIED);
	assert_int_equal(ca_replay_take(r,
			     &(struct ca_trust_entry){
				 rec.index, rec.time_ms, span_str("noise")},
			     &err),
	    E_DENIED);
	MUST(ca_replay_view(r, &v, &err));
	assert_int_equal(v->trust_index, 1);
	ca_replay_close(r);
}

/* ---- What operators ordered besides ---- */

#define WEB "spiffe://td/ns/shop/sa/web"

/* How many certificates each in the log of ca revoked; a replay of trust takes
 * it in its place. */
static void expect_acts(const struct ca *ca, const char *want)
{
	struct ca_trust_entry t = {0}, act = {0};
	struct ca_replay *r;
	char got[100] = "";
	uint64_t revoked;
	size_t n = 0;

	MUST(ca_replay_open(&r, fake_crypto(), &err));
	while (ca_act_next(ca, act.index, &act, &revoked, &err) == E_OK) {
		while (ca_trust_next(ca, t.index, &t, &err) == E_OK &&
		       t.index < act.index)
			MUST(ca_replay_take(r, &t, &err));
		MUST(ca_replay_act(r, &act, &err));
		n += (size_t)snprintf(got + n, sizeof(got) - n, "%llu ",
		    (unsigned long long)revoked);
	}
	assert_string_equal(got, want);
	ca_replay_close(r);
}

TEST(they_are_listed_and_survive_a_snapshot)
{
	struct world to;

	must(cmd_token(&w, "s"));
	must(cmd_operator(&w, "bob"));
	assert_int_equal(world_apply(&w, world_issue(&w, WEB)), CA_OK);
	assert_int_equal(world_apply(&w, world_issue(&w, WEB)), CA_OK);
	must(cmd_revoke_all(CA_REVOKE_IDENTITY, WEB));
	must(cmd_lift(CA_REVOKE_IDENTITY, WEB));
	assert_int_equal(
	    world_do(&w, cmd_lift(CA_REVOKE_IDENTITY, WEB)), CA_NOT_FOUND);
	expect_acts(w.ca, "0 2 0 ");
	MUST(world_restore(&to, &w.mem, &err));
	expect_acts(to.ca, "0 2 0 ");
	world_close(&to);
}

/* Before it come all trust entries; want NULL: it is taken. */
static void expect_act(struct ca_trust_entry act, const char *want)
{
	struct ca_replay *r;

	MUST(replay(0, &r, &err));
	REFUSED(ca_replay_act(r, &act, &err), E_DENIED, want);
	act.index++;
	assert_int_equal(ca_replay_act(r, &act, &err), E_DENIED);
	ca_replay_close(r);
}

/* Whatever a node tells of it. */
TEST(they_count_by_who_was_operator_then)
{
	struct ca_admin bob = cmd_operator(&w, "bob"), s = cmd_token(&w, "s");
	struct ca_entry *en = world_envelope(&w, &s, 1);
	struct ca_trust_entry act, late, trust;
	uint64_t revoked;

	world_sign(&w, en, "bob");
	must(bob);
	assert_int_equal(world_apply(&w, en), CA_OK);
	MUST(ca_act_next(w.ca, 0, &act, &revoked, &err));
	expect_act(act, NULL);
	late = act;
	late.time_ms = en->u.admin.expires_ms + 1;
	expect_act(late, "expired");
	MUST(ca_trust_next(w.ca, 0, &trust, &err));
	trust.index = late.index;
	trust.time_ms = late.time_ms;
	expect_act(trust, "not a revocation");

	bob.u.set_operator.removed = true;
	must(bob);
	expect_acts(w.ca, "0 ");
	MUST(ca_act_next(w.ca, 0, &act, &revoked, &err));
	expect_act(act, "older than");
	act.index = w.index + 1;
	act.time_ms = ca_time_ms(w.ca);
	expect_act(act, "not from a registered operator");
}

/* ---- A snapshot's rows ---- */

/* Write one row so that digest and scalars agree, as who invents a snapshot
 * would. */
static void forge(enum ca_table t, struct span key, struct span val)
{
	uint8_t digest[DIGEST_LEN];

	state_begin(w.ca);
	MUST(state_put(w.ca, t, key, val, &err));
	digest_write(&w.ca->digest, digest);
	MUST(state_put(w.ca, CA_T_META, span_str(META_DIGEST),
	    span_of(digest, sizeof(digest)), &err));
	buf_clear(&w.ca->row);
	row_write(&w.ca->row, row_meta, &w.ca->meta);
	MUST(state_put(w.ca, CA_T_META, span_str(META_SCALARS),
	    buf_span(&w.ca->row), &err));
}

/* Attack 3: "honest nodes have a new admin, who commands them". */
TEST(a_snapshot_brings_no_operator_of_its_own)
{
	struct ca_operator mallory;
	uint8_t key[SHA256_LEN];
	struct world to;
	struct buf row = {0};

	some_trust();
	MUST(world_restore(&to, &w.mem, &err));
	world_close(&to);

	fill_operator(&w, &mallory, "mallory");
	row_write(&row, row_operator, &mallory);
	sha256_of(key, mallory.spki);
	forge(CA_T_OPERATOR, span_of(key, sizeof(key)), buf_span(&row));
	buf_free(&row);
	REFUSED(world_restore(&to, &w.mem, &err), E_CORRUPT,
	    "does not match the signed entries");
	world_close(&to);
	assert_int_equal(
	    ca_check(mem_db(&w.mem), fake_crypto(), &err), E_CORRUPT);
}

/* Apply would end at them, and a start would not see why. */
TEST(nor_rows_that_nobody_can_read)
{
	static const uint8_t zero[64];
	static const struct {
		enum ca_table table;
		size_t key_len, val_len;
	} rows[] = {
	    {CA_T_TOKEN, SHA256_LEN, 1},
	    {CA_T_NONCE, 7, 0},
	    {CA_T_LOGOUT, 7, 0},
	    {CA_T_FLAGGED, 7, 17},
	    {CA_T_FLAGGED, 8, 17 + 1},
	    {CA_T_QUOTA, 8 + SHA256_LEN, 1},
	    {CA_T_QUOTA, 8, 8},
	    {CA_T_REVOKED, REVOKED_KEY_LEN, 1},
	    {CA_T_REVOKED, 1, 17},
	    {CA_T_REVOKING, REVOKING_KEY_LEN, 1},
	    {CA_T_REVOKING, 2, REVOKING_VAL_LEN},
	    {CA_T_BLOCK, CA_BLOCK_KEY_LEN, 1},
	    {CA_T_CRL, CA_KEY_ID_LEN, 1},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct world to;

		forge(rows[i].table, span_of(zero, rows[i].key_len),
		    span_of(zero, rows[i].val_len));
		if (world_restore(&to, &w.mem, &err) != E_CORRUPT ||
		    ca_check(mem_db(&w.mem), fake_crypto(), &err) != E_CORRUPT)
			fail_msg("row %zu is taken", i);
		world_close(&to);
		world_close(&w);
		world_started(&w);
	}
}

/* No acknowledgment could delete it. */
TEST(nor_a_flag_under_another_index)
{
	const struct ca_flagged f = {.index = 5, .kind = CA_FLAGGED_SKIP};
	FREED struct buf row = {0};
	struct world to;
	uint8_t key[8];

	row_write(&row, row_flagged, &f);
	forge(CA_T_FLAGGED, number_key(key, 6), buf_span(&row));
	REFUSED(world_restore(&to, &w.mem, &err), E_CORRUPT, "another index");
	world_close(&to);
}

/* The row of one table is another issuer's, or has a signature too long. */
TEST(nor_a_crl_that_is_another_one)
{
	static const uint8_t zero[CA_ANY_SIG_MAX + 1];
	struct ca_crl crls[2] = {
	    {.issuer = {1}}, {.signature = span_of(zero, sizeof(zero))}};

	for (size_t i = 0; i < 2; i++) {
		struct world to;
		struct buf row = {0};

		row_write(&row, row_crl, &crls[i]);
		forge(CA_T_CRL, span_of(zero, CA_KEY_ID_LEN), buf_span(&row));
		buf_free(&row);
		assert_int_equal(world_restore(&to, &w.mem, &err), E_CORRUPT);
		world_close(&to);
		world_close(&w);
		world_started(&w);
	}
}

/* What is revoked is looked for by these. */
TEST(a_record_names_its_issuer_in_full)
{
	static const uint8_t zero[CA_KEY_ID_LEN + 1];
	static const struct {
		size_t serial, issuer, parent;
		enum code want;
	} rows[] = {
	    {CA_SERIAL_LEN, CA_KEY_ID_LEN, 0, E_OK},
	    {CA_SERIAL_LEN, CA_KEY_ID_LEN, CA_SERIAL_LEN, E_OK},
	    {CA_SERIAL_LEN, CA_KEY_ID_LEN, 1, E_CORRUPT},
	    {CA_SERIAL_LEN, CA_KEY_ID_LEN - 1, 0, E_CORRUPT},
	    {CA_SERIAL_LEN - 1, CA_KEY_ID_LEN, 0, E_CORRUPT},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct record_row had = {
		    .serial = span_of(zero, rows[i].serial),
		    .issuer = span_of(zero, rows[i].issuer),
		    .parent = span_of(zero, rows[i].parent),
		};
		struct record_row got = {0};
		FREED struct buf row = {0};

		row_write(&row, row_record, &had);
		assert_int_equal(row_record_read(buf_span(&row), 1, &got, &err),
		    rows[i].want);
	}
}

TEST(a_row_does_not_repeat_its_entry)
{
	uint8_t raw[200] = {0}, *back;
	const struct record_row had = {
	    .record.raw = span_of(raw, sizeof(raw)),
	    .serial = span_of(raw + 10, CA_SERIAL_LEN),
	    .issuer = span_of(raw + 30, CA_KEY_ID_LEN),
	    .identity = span_of(raw + 60, 100),
	    .pod = span_str("is not in it"),
	};
	struct record_row got;
	FREED struct buf row = {0};

	for (size_t i = 0; i < sizeof(raw); i++)
		raw[i] = (uint8_t)i;
	row_write(&row, row_record, &had);
	assert_in_range(row.len, sizeof(raw), sizeof(raw) + 100);
	MUST(row_record_read(buf_span(&row), 1, &got, &err));
	assert_true(span_eq(got.record.raw, had.record.raw));
	assert_true(span_eq(got.serial, had.serial));
	assert_true(span_eq(got.issuer, had.issuer));
	assert_true(span_eq(got.identity, had.identity));
	assert_true(span_eq(got.pod, had.pod));
	/* Where the serial is: outside of the row. */
	back = memmem(row.p, row.len, "\0\20\0\276", 4);
	assert_non_null(back);
	back[2] = 1;
	REFUSED(row_record_read(buf_span(&row), 1, &got, &err), E_CORRUPT,
	    "does not decode");
}
