/* test_heads.c -- heads, members, snapshots and reads of the log. */
#include <sodium.h>

#include "base/text.h"
#include "ca/internal.h"
#include "ca/tlog/tlog.h"
#include "one.h"

#define URI "spiffe://td/ns/app/sa/web"

/* Entries that do not decode are leaves too. */
static void leaves_until(uint64_t n)
{
	w.quick = true;
	while (w.leaves < n)
		assert_int_equal(world_apply(&w, NULL), CA_BAD_FORMAT);
	w.quick = false;
}

static void some_history(void)
{
	struct ca_admin c = cmd_policy();
	struct ca_entry *en;

	c.u.set_policy.quota_identity_per_h = 3;
	assert_int_equal(world_apply(&w, NULL), CA_BAD_FORMAT);
	must(c);
	assert_int_equal(world_apply(&w, world_issue(&w, URI)), CA_OK);
	must(cmd_node(&w, 2));
	must(cmd_token(&w, "s"));
	w.now_ms += 1234;
	en = world_issue(&w, "spiffe://td/ns/app/sa/other");
	assert_int_equal(world_apply_raw(&w, en, span_str("one")), CA_OK);
	assert_int_equal(world_apply_raw(&w, en, span_str("one")), CA_REPEATED);
	must(cmd_node(&w, 2));
}

/* ---- Heads ---- */

static struct ca_head head_now(void)
{
	struct ca_head h = {0};

	MUST(ca_head(w.ca, &h, &err));
	return h;
}

TEST(a_head_is_read_as_it_is_written)
{
	struct ca_head is, read;
	FREED struct buf text = {0};
	struct span domain;

	some_history();
	is = head_now();
	is.mark = UINT64_MAX;
	is.term = 7;
	assert_true(ca_head_text(&text, span_str("td"), &is));
	MUST(ca_head_read(buf_span(&text), &domain, &read, &err));
	assert_true(span_eq_str(domain, "td"));
	assert_memory_equal(&read, &is, sizeof(is));
	for (size_t i = 0; i < text.len; i++)
		assert_int_equal(
		    ca_head_read(span_of(text.p, i), &domain, &read, &err),
		    E_INVAL);
	buf_add_str(&text, "more 1\n");
	REFUSED(ca_head_read(buf_span(&text), &domain, &read, &err), E_INVAL,
	    "not a tree head");
}

static enum ca_outcome mark(uint64_t number)
{
	struct ca_entry *en = world_entry(&w, CA_MARK);

	en->u.mark = number;
	return world_apply(&w, en);
}

TEST(a_head_is_due_at_given_leaves)
{
	leaves_until(1023);
	assert_false(w.result.head);
	assert_int_equal(world_apply(&w, world_issue(&w, URI)), CA_OK);
	assert_true(w.result.head);
	assert_int_equal(head_now().tree_size, 1024);
	assert_int_equal(world_apply(&w, world_issue(&w, URI)), CA_OK);
	assert_false(w.result.head);
	must(cmd_token(&w, "s"));
	assert_true(w.result.head);
	must(cmd_policy());
	assert_true(w.result.head);
	assert_int_equal(mark(0), CA_BAD_FORMAT);
	assert_false(w.result.head);
	assert_int_equal(mark(7), CA_OK);
	assert_true(w.result.head);
}

TEST(a_head_has_the_number_of_its_own_mark)
{
	assert_int_equal(head_now().mark, 0);
	assert_int_equal(mark(7), CA_OK);
	assert_int_equal(head_now().mark, 7);
	world_reopen(&w);
	assert_int_equal(head_now().mark, 7);
	assert_int_equal(world_apply(&w, NULL), CA_BAD_FORMAT);
	assert_int_equal(head_now().mark, 0);
	assert_int_equal(mark(8), CA_OK);
	assert_int_equal(head_now().mark, 8);
}

/* The leaf that a row of a record gives. */
static void leaf_of(const struct mem_row *r, uint8_t out[SHA256_LEN])
{
	struct record_row row = {0};

	if (row_record_read(r->val, get_u64be(r->key.p), &row, &err) == E_OK)
		record_leaf(out, &row.record, r->val);
}

/* Whoever was told of fewer certificates, revocations or operators has another
 * head: nothing that a snapshot carries is left out of it. */
TEST(whatever_a_row_says_is_in_the_head)
{
	struct ca_head had;

	some_history();
	had = head_now();
	for (size_t i = 0; i < w.mem.n; i++) {
		struct mem_row *r = &w.mem.rows[i];
		uint8_t *val = (uint8_t *)(uintptr_t)r->val.p;
		uint8_t is[SHA256_LEN] = {0}, was[SHA256_LEN];

		if (r->table != CA_T_RECORD && !state_counts(r->table, r->key))
			continue;
		memcpy(was, had.state_digest, sizeof(was));
		if (r->table == CA_T_RECORD)
			leaf_of(r, was);
		for (size_t k = 0; k < r->val.len; k++) {
			val[k] ^= 1;
			if (r->table == CA_T_RECORD)
				leaf_of(r, is);
			else
				MUST(ca_digest_rows(w.ca, is, &err));
			if (memcmp(is, was, sizeof(is)) == 0)
				fail_msg("row %zu of table %d", i, r->table);
			val[k] ^= 1;
		}
	}
}

/* Whoever has the head can check any record by itself, and nobody can make
 * another one of it. */
TEST(each_record_has_its_proof)
{
	struct ca_proof p;
	struct ca_record had, is;
	uint64_t proven = 0;

	some_history();
	p.head.head = head_now();
	for (uint64_t i = 0; i <= w.index; i++) {
		uint8_t *row;

		if (ca_record_get(w.ca, i, &had, &err) != E_OK) {
			assert_int_equal(
			    ca_proof_make(w.ca, i, &p, &err), E_NOTFOUND);
			continue;
		}
		MUST(ca_proof_make(w.ca, i, &p, &err));
		MUST(ca_proof_check(&p, i, &is, &err));
		assert_true(span_eq(is.raw, had.raw));
		assert_int_equal(is.outcome, had.outcome);
		assert_int_not_equal(
		    ca_proof_check(&p, i + 1, &is, &err), E_OK);
		row = (uint8_t *)(uintptr_t)p.row.p;
		for (size_t k = 0; k < p.row.len; k++) {
			row[k] ^= 1;
			assert_int_not_equal(
			    ca_proof_check(&p, i, &is, &err), E_OK);
			row[k] ^= 1;
		}
		proven++;
	}
	assert_int_equal(proven, p.head.head.tree_size);
}

/* ---- Members ---- */

static enum ca_outcome member(uint64_t node, enum ca_member to)
{
	return world_apply(&w, world_member(&w, node, to));
}

static enum ca_member member_of(uint64_t node)
{
	struct ca_view *v = world_view(&w);
	enum ca_member is = ca_view_node(v, node)->member;

	ca_view_unref(v);
	return is;
}

TEST(members_are_those_that_operators_signed)
{
	struct ca_admin gone;

	assert_int_equal(member_of(1), CA_MEMBER_VOTER);
	assert_int_equal(member(2, CA_MEMBER_LEARNER), CA_NOT_ALLOWED);
	must(cmd_node(&w, 2));
	assert_int_equal(member_of(2), CA_MEMBER_NONE);
	assert_int_equal(member(2, CA_MEMBER_VOTER), CA_NOT_ALLOWED);
	assert_int_equal(member(2, CA_MEMBER_LEARNER), CA_OK);
	assert_true(w.result.head);
	assert_int_equal(member(2, CA_MEMBER_VOTER), CA_OK);
	/* none that votes is made a learner, or put out by raft alone */
	assert_int_equal(member(2, CA_MEMBER_LEARNER), CA_NOT_ALLOWED);
	assert_int_equal(member(2, CA_MEMBER_NONE), CA_NOT_ALLOWED);
	/* an operator who writes the node anew leaves it its vote */
	must(cmd_node(&w, 2));
	assert_int_equal(member_of(2), CA_MEMBER_VOTER);
	gone = cmd_node(&w, 2);
	gone.u.set_node.removed = true;
	must(gone);
	assert_int_equal(member_of(2), CA_MEMBER_VOTER);
	assert_int_equal(member(2, CA_MEMBER_NONE), CA_OK);
	assert_int_equal(member(2, CA_MEMBER_LEARNER), CA_NOT_ALLOWED);
}

/* A leader that lies, and votes that nobody can give, would be a majority for
 * good: who votes was there a minute ago, and says so itself. */
TEST(who_is_not_there_gets_no_vote)
{
	static const struct {
		const char *why;
		uint64_t signer;
		int64_t seen_ms;
		enum ca_outcome outcome;
	} rows[] = {
	    {"another node's word", 1, 0, CA_NOT_ALLOWED},
	    {"long ago", 2, -CA_SEEN_MS - 1, CA_NOT_ALLOWED},
	    {"from the future", 2, 1, CA_NOT_ALLOWED},
	    {"a minute ago", 2, -CA_SEEN_MS, CA_OK},
	};

	must(cmd_node(&w, 2));
	assert_int_equal(member(2, CA_MEMBER_LEARNER), CA_OK);
	for (size_t i = 0; i < ROWS(rows); i++) {
		struct ca_entry *en = world_member(&w, 2, CA_MEMBER_VOTER);
		struct ca_set_member *s = &en->u.set_member;

		s->head.time_ms += (uint64_t)rows[i].seen_ms;
		s->node = rows[i].signer;
		world_sign_head(s);
		s->node = 2;
		if (world_apply(&w, en) != rows[i].outcome)
			fail_msg("%s: %s", rows[i].why, w.result.why);
	}
	assert_int_equal(member_of(2), CA_MEMBER_VOTER);
}

/* ---- Snapshots ---- */

TEST(a_snapshot_is_the_whole_state)
{
	struct world to;
	FREED struct buf why = {0};

	some_history();
	MUST(world_restore(&to, &w.mem, &err));
	if (!mem_same(&w.mem, &to.mem, &why))
		fail_msg("%.*s", (int)why.len, (const char *)why.p);
	/* and goes on as the original would */
	to.index = w.index;
	to.leaves = w.leaves;
	to.made = w.made;
	to.now_ms = w.now_ms;
	for (int i = 0; i < 3; i++) {
		assert_int_equal(world_apply(&w, world_issue(&w, URI)),
		    world_apply(&to, world_issue(&to, URI)));
		assert_true(mem_same(&w.mem, &to.mem, &why));
	}
	assert_int_equal(w.result.outcome, CA_QUOTA);
	world_close(&to);
}

TEST(an_empty_snapshot_has_no_scalars)
{
	struct mem none;
	struct world to;

	mem_init(&none);
	REFUSED(world_restore(&to, &none, &err), E_CORRUPT, "scalars");
	world_close(&to);
}

/* The rows cannot be, or they have another head than the one that was signed.
 */
static void expect_noticed(
    const struct ca_head *of, const char *what, size_t row)
{
	struct world to;
	struct ca_head head = {0};
	struct err e = {0};
	enum code rc = world_restore(&to, &w.mem, &e);

	if (rc == E_OK)
		MUST(ca_head(to.ca, &head, &err));
	if (rc != E_CORRUPT && memcmp(&head, of, sizeof(head)) == 0)
		fail_msg("%s of row %zu of table %d: %s", what, row,
		    (int)w.mem.rows[row].table, code_name(rc));
	assert_true(rc == E_OK || e.text[0] != '\0');
	world_close(&to);
}

TEST(an_altered_row_is_noticed)
{
	struct ca_head head;

	some_history();
	head = head_now();
	for (size_t i = 0; i < w.mem.n; i++) {
		struct mem_row *r = &w.mem.rows[i];
		uint8_t *val = (uint8_t *)(uintptr_t)r->val.p;
		uint8_t *key = (uint8_t *)(uintptr_t)r->key.p;
		struct mem_row kept = *r;

		if (table_class(r->table) == CA_TABLE_DERIVED)
			continue;
		for (size_t k = 0; k < r->val.len; k++) {
			uint8_t bit = (uint8_t)(1 << (i + k) % 8);

			val[k] ^= bit;
			expect_noticed(&head, "a bit of the value", i);
			val[k] ^= bit;
		}
		for (size_t k = 0; k < r->key.len; k++) {
			key[k] ^= 0x10;
			expect_noticed(&head, "a bit of the key", i);
			key[k] ^= 0x10;
		}
		if (r->val.len > 0) {
			r->val.len--;
			expect_noticed(&head, "the length", i);
			r->val.len++;
		}
		r->table = CA_T_TREE; /* not sent */
		expect_noticed(&head, "the absence", i);
		*r = kept;
	}
}

/* ---- A state as it lies on a disk ---- */

static void expect_unsound(const char *what, size_t row)
{
	struct err e = {0};
	enum code rc = ca_check(mem_db(&w.mem), fake_crypto(), &e);

	if (rc != E_CORRUPT)
		fail_msg("%s of row %zu of table %d: %s (%s)", what, row,
		    (int)w.mem.rows[row].table, code_name(rc), e.text);
	assert_true(e.text[0] != '\0');
}

/* E_CORRUPT would have a node set it aside, and begin a new one. */
TEST(a_state_of_another_format_is_not_taken_for_damaged)
{
	const uint8_t later[] = {(uint8_t)(ca_level_max() + 1)};

	some_history();
	MUST(state_put(w.ca, CA_T_META, span_str(META_SCALARS),
	    span_of(later, sizeof(later)), &err));
	REFUSED(ca_check(mem_db(&w.mem), fake_crypto(), &err), E_UNSUPPORTED,
	    "run the version that wrote it");
}

TEST(a_state_is_one_whole)
{
	struct mem none;

	mem_init(&none);
	MUST(ca_check(mem_db(&none), fake_crypto(), &err));
	some_history();
	MUST(ca_check(mem_db(&w.mem), fake_crypto(), &err));
	for (size_t i = 0; i < w.mem.n; i++) {
		struct mem_row *r = &w.mem.rows[i], kept = *r;
		uint8_t *val = (uint8_t *)(uintptr_t)r->val.p;

		for (size_t k = 0; k < r->val.len; k += 3) {
			if (k == 0 && span_eq_str(r->key, META_SCALARS))
				continue; /* the format: see above */
			val[k] ^= 4;
			expect_unsound("a bit", i);
			val[k] ^= 4;
		}
		memmove(r, r + 1, (w.mem.n - i - 1) * sizeof(*r));
		w.mem.n--;
		expect_unsound("the absence", i);
		memmove(r + 1, r, (w.mem.n - i) * sizeof(*r));
		w.mem.n++;
		*r = kept;
	}
	MUST(ca_check(mem_db(&w.mem), fake_crypto(), &err));
}

TEST(records_come_in_order)
{
	struct mem_row kept;
	struct mem_row *rows;
	struct ca_head head;
	size_t at = 0;

	some_history();
	head = head_now();
	rows = w.mem.rows;
	while (rows[at].table != CA_T_RECORD)
		at++;
	kept = rows[at + 1];
	rows[at + 1] = rows[at + 2];
	rows[at + 2] = kept;
	expect_noticed(&head, "the order", at);
	rows[at + 2] = rows[at + 1];
	rows[at + 1] = kept;
}

/* ---- Reads ---- */

TEST(records_are_found)
{
	uint64_t at[6], index;
	struct ca_record rec;

	for (int i = 0; i < 6; i++) {
		const struct ca_entry *en = world_issue(
		    &w, i % 2 == 0 ? URI : "spiffe://td/ns/app/sa/other");

		assert_int_equal(world_apply(&w, en), CA_OK);
		at[i] = w.index;
		assert_int_equal(world_apply(&w, NULL), CA_BAD_FORMAT);
	}
	index = 0;
	for (int i = 0; i < 6; i++) { /* anybody's */
		MUST(ca_record_next(w.ca, SPAN_EMPTY, index, &rec, &err));
		assert_int_equal(rec.index, at[i]);
		index = rec.index;
	}
	assert_int_equal(
	    ca_record_next(w.ca, SPAN_EMPTY, index, &rec, &err), E_NOTFOUND);
	index = 0;
	for (int i = 0; i < 6; i += 2) {
		MUST(ca_record_next(w.ca, span_str(URI), index, &rec, &err));
		assert_int_equal(rec.index, at[i]);
		index = rec.index;
	}
	assert_int_equal(
	    ca_record_next(w.ca, span_str(URI), index, &rec, &err), E_NOTFOUND);
	assert_int_equal(
	    ca_record_next(w.ca, span_str("nobody"), 0, &rec, &err),
	    E_NOTFOUND);
	MUST(ca_record_get(w.ca, 1, &rec, &err));
	assert_int_equal(ca_record_get(w.ca, 2, &rec, &err), E_NOTFOUND);
	assert_int_equal(ca_record_get(w.ca, 9999, &rec, &err), E_NOTFOUND);
}

/* An index must grow; anything else is a caller's fault that ends it. */
TEST(entries_come_in_order)
{
	struct ca_result out;

	assert_int_equal(
	    ca_apply(w.ca, w.index, NULL, SPAN_EMPTY, &out, &err), E_CORRUPT);
	assert_int_equal(
	    ca_apply(w.ca, 0, NULL, SPAN_EMPTY, &out, &err), E_CORRUPT);
}

TEST(a_leaf_is_what_the_formats_say)
{
	struct ca_record rec;
	uint8_t leaf[1 + 8 + 32 + 1 + 32], hash[SHA256_LEN], key[8];
	struct span row;
	struct tlog_proof p;
	struct ca_head head;

	some_history();
	MUST(ca_head(w.ca, &head, &err));
	MUST(ca_record_get(w.ca, w.index, &rec, &err));
	leaf[0] = CA_FORMAT_VERSION;
	put_u64be(leaf + 1, w.index);
	sha256_of(leaf + 9, rec.raw);
	leaf[41] = (uint8_t)rec.outcome;
	put_u64be(key, w.index);
	MUST(state_get(w.ca, CA_T_RECORD, span_of(key, 8), &row, &err));
	sha256_of(leaf + 42, span_of(row.p, row.len - rec.raw.len));
	tlog_leaf(hash, span_of(leaf, sizeof(leaf)));
	MUST(tlog_inclusion(w.ca, rec.leaf, head.tree_size, &p, &err));
	assert_true(tlog_verify_inclusion(
	    hash, rec.leaf, head.tree_size, &p, head.root));
}

TEST(the_digest_is_what_the_formats_say)
{
	static const uint8_t nonce[crypto_stream_chacha20_NONCEBYTES];
	uint8_t sum[2048] = {0}, row[2048], hash[SHA256_LEN];
	struct ca_head head;

	some_history();
	for (size_t i = 0; i < w.mem.n; i++) {
		const struct mem_row *r = &w.mem.rows[i];
		struct buf b = {0};

		if (table_class(r->table) != CA_TABLE_SMALL ||
		    r->table == CA_T_CRL_BYTES ||
		    span_eq_str(r->key, "scalars") ||
		    span_eq_str(r->key, "digest"))
			continue;
		buf_add_u8(&b, (uint8_t)r->table);
		buf_add_u32be(&b, (uint32_t)r->key.len);
		buf_add_span(&b, r->key);
		buf_add_span(&b, r->val);
		sha256_of(hash, buf_span(&b));
		buf_free(&b);
		crypto_stream_chacha20(row, sizeof(row), nonce, hash);
		for (size_t k = 0; k < sizeof(sum); k += 2) {
			unsigned add = (unsigned)sum[k] + row[k];

			sum[k] = (uint8_t)add;
			sum[k + 1] =
			    (uint8_t)(sum[k + 1] + row[k + 1] + (add >> 8));
		}
	}
	sha256_of(hash, span_of(sum, sizeof(sum)));
	head = head_now();
	assert_memory_equal(head.state_digest, hash, SHA256_LEN);
}

static void add_write(struct buf *b, const struct mem_row *r)
{
	assert_non_null(r);
	buf_add_u8(b, '+');
	buf_add_u8(b, (uint8_t)r->table);
	buf_add_u32be(b, (uint32_t)r->key.len);
	buf_add_u32be(b, (uint32_t)r->val.len);
	buf_add_span(b, r->key);
	buf_add_span(b, r->val);
}

TEST(an_effect_is_what_the_formats_say)
{
	uint8_t hash[SHA256_LEN];
	struct ca_record rec;
	FREED struct buf b = {0};

	must(cmd_token(&w, "s"));
	MUST(ca_record_get(w.ca, w.index, &rec, &err));
	add_write(&b, mem_row(&w.mem, CA_T_NONCE, 0));
	add_write(&b, mem_row(&w.mem, CA_T_TOKEN, 0));
	add_write(&b, mem_row(&w.mem, CA_T_META, 0)); /* "acts" */
	sha256_of(hash, buf_span(&b));
	assert_memory_equal(rec.effect, hash, SHA256_LEN);
	/* a refusal without one */
	assert_int_equal(world_apply(&w, NULL), CA_BAD_FORMAT);
	MUST(ca_record_get(w.ca, w.index, &rec, &err));
	sha256_of(hash, SPAN_EMPTY);
	assert_memory_equal(rec.effect, hash, SHA256_LEN);
}

/* Rows, effects and leaves are a contract: this history has these hashes. */
TEST(the_formats_have_not_changed)
{
	char root[2 * SHA256_LEN + 1], digest[2 * SHA256_LEN + 1];
	struct ca_head head;

	world_close(&w);
	world_open(&w);
	w.raw_keys = true;
	expect(world_apply(&w, world_genesis(&w)), CA_OK, "");
	some_history();
	MUST(ca_head(w.ca, &head, &err));
	hex_encode(root, head.root, SHA256_LEN);
	hex_encode(digest, head.state_digest, SHA256_LEN);
	assert_string_equal(root, "ed87580001959bd7f0d435e813e185af"
				  "66041eeb342410b9d0f685e91b4ac638");
	assert_string_equal(digest, "31abeda16b843c1259b918d4a58a2e84"
				    "de62a44d42b0aeba16acfda52845bbac");
}
