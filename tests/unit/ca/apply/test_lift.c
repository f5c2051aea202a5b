/* Lifts from a journal, at level 9.  Node 1 has the quorum, and nodes 2 and 3
 * are each alone. */
#include "../scene.h"
#include "ca/apply/block.h"
#include "ca/apply/offline.h"
#include "ca/model/blocks.h"

static enum ca_revoke_by by;
static const char *what;

static bool each_kind(unsigned round)
{
	by = round == 0 ? CA_REVOKE_NAMESPACE : CA_REVOKE_IDENTITY;
	what = round == 0 ? "app" : WEB;
	if (round < 2)
		scene_start_offline(3, CA_LEVEL_1_3);
	return round < 2;
}

/* Each of these three takes a second. */
static struct ca_entry *journaled(uint64_t node)
{
	struct ca_entry *entry = world_issue(&w, WEB);

	issuer_id(&w, node, entry->u.issue.issuer);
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

static struct ca_entry *block(void)
{
	struct ca_admin command = cmd_revoke_all(by, what);

	w.now_ms += 1000;
	return world_admin(&w, &command);
}

static struct ca_entry *lift_ids(struct span ids)
{
	struct ca_admin command = cmd_lift(by, what);

	command.u.revoke.block_ids = ids;
	return world_admin(&w, &command);
}

static struct ca_entry *lift_of(const struct ca_entry *b)
{
	return lift_ids(span_of(b->u.admin.nonce, CA_NONCE_LEN));
}

/* How many blocks of the name stand. */
static size_t standing(struct ca_block *row)
{
	struct ca_block unused;
	struct blocks all;

	row = row != NULL ? row : &unused;
	if (ca_block_get(w.ca, by, S(what), row, &err) == E_NOTFOUND)
		return 0;
	assert_true(blocks_read(&all, row));
	return all.n;
}

TEST(level_8_takes_no_lift_from_a_journal_and_keeps_no_id)
{
	struct ca_block row;

	each_kind(0);
	scene_start_offline(3, CA_LEVEL_1_2);
	ENTRY(receipt(lift_of(APPLIED(block())), 2), 0, CA_NOT_ALLOWED,
	    "only revocations");
	assert_int_equal(standing(&row), 1);
	assert_int_equal(row.each.len, 0);
}

TEST(a_lift_from_a_journal_must_name_its_blocks)
{
	each_kind(0);
	APPLY(block());
	ENTRY(receipt(lift_ids(SPAN_EMPTY), 2), 0, CA_NOT_ALLOWED,
	    "only revocations");
}

TEST(a_block_that_follows_its_lift_covers_only_the_time_until_that)
{
	for (unsigned k = 0; each_kind(k); k++)
		for (int others_first = 0; others_first < 2; others_first++) {
			struct ca_entry *leaf[3], *b, *l;

			each_kind(k);
			leaf[0] = journaled(3);
			b = receipt(block(), 2);
			leaf[1] = journaled(3);
			l = receipt(lift_of(b), 2);
			leaf[2] = journaled(3);
			for (int n = 0; others_first && n < 3; n++)
				APPLY(leaf[n]);
			APPLY(l);
			APPLY(b);
			for (int n = 0; !others_first && n < 3; n++)
				APPLY(leaf[n]);
			assert_int_equal(standing(NULL), 0);
			assert_int_equal(
			    is_revoked(leaf[0]), by == CA_REVOKE_IDENTITY);
			assert_true(is_revoked(leaf[1]));
			assert_false(is_revoked(leaf[2]));
		}
}

TEST(the_other_sides_block_survives_with_its_own_start_and_comment)
{
	for (unsigned k = 0; each_kind(k); k++)
		for (int lift_first = 0; lift_first < 2; lift_first++) {
			struct ca_admin again = cmd_revoke_all(by, what);
			struct ca_entry *l, *between, *other;
			struct ca_block row;

			each_kind(k);
			l = receipt(lift_of(APPLIED(block())), 2);
			between = journaled(2);
			again.u.revoke.comment = S("INC-2");
			other = receipt(world_admin(&w, &again), 3);
			APPLY(lift_first ? l : other);
			APPLY(lift_first ? other : l);
			assert_int_equal(standing(&row), 1);
			assert_int_equal(row.since_ms, other->offline_ms);
			assert_true(span_eq_str(row.comment, "INC-2"));
			assert_int_equal(is_revoked(APPLIED(between)),
			    by == CA_REVOKE_IDENTITY);
			assert_true(is_revoked(APPLIED(journaled(2))));
		}
}

TEST(the_earliest_lift_counts_however_a_later_one_was_logged)
{
	enum { SAME_BY_NODE, SAME_BY_QUORUM, OTHER_BY_NODE, OTHER_BY_QUORUM };

	for (unsigned k = 0; each_kind(k); k++)
		for (int how = 0; how <= OTHER_BY_QUORUM; how++) {
			struct ca_entry *b, *lift, *early, *during, *after;

			each_kind(k);
			b = APPLIED(block());
			during = journaled(3);
			early = receipt(lift = lift_of(b), 2);
			after = journaled(2);
			if (how >= OTHER_BY_NODE)
				lift = lift_of(b);
			w.now_ms += 1000;
			APPLY(how % 2 == 0 ? receipt(lift, 3) : lift);
			APPLY(early);
			ENTRY(early, 0, CA_REPLAYED, "already applied");
			assert_true(is_revoked(APPLIED(during)));
			assert_false(is_revoked(APPLIED(after)));
		}
}

TEST(an_earlier_receipt_of_a_block_does_not_reach_past_its_lift)
{
	struct ca_entry *envelope, *b, *l, *during, *after;

	each_kind(0);
	b = receipt(envelope = block(), 2);
	during = journaled(3);
	l = receipt(lift_of(b), 2);
	after = journaled(2);
	APPLY(receipt(envelope, 3));
	APPLY(l);
	APPLY(b);
	assert_int_equal(standing(NULL), 0);
	assert_true(is_revoked(APPLIED(during)));
	assert_false(is_revoked(APPLIED(after)));
}

TEST(a_block_from_level_7_still_covers_its_period_after_the_lift)
{
	static const uint8_t id[BLOCK_ID_LEN];
	uint8_t key[CA_BLOCK_KEY_LEN];
	struct ca_entry *during;
	struct buf row = {0};

	each_kind(0);
	row_write(&row, row_block,
	    &(struct ca_block){
		.by = by, .what = S(what), .since_ms = w.now_ms});
	put_raw(CA_T_BLOCK, block_key(key, by, S(what)), buf_span(&row));
	buf_free(&row);
	during = journaled(3);
	APPLY(receipt(lift_ids(span_of(id, sizeof(id))), 2));
	assert_int_equal(standing(NULL), 0);
	assert_true(is_revoked(APPLIED(during)));
}

TEST(a_quorum_refuses_a_lift_that_leaves_a_block)
{
	struct ca_entry *first;

	each_kind(0);
	first = APPLIED(block());
	APPLY(block());
	ENTRY(lift_of(first), 0, CA_STALE, "blocked again");
	assert_int_equal(standing(NULL), 2);
}

TEST(a_quorum_refuses_a_block_that_a_journal_has_lifted)
{
	struct ca_entry *envelope, *b, *during;

	each_kind(0);
	b = receipt(envelope = block(), 2);
	during = APPLIED(journaled(3));
	APPLY(receipt(lift_of(b), 2));
	ENTRY(envelope, 0, CA_STALE, "was lifted");
	APPLY(b);
	assert_int_equal(standing(NULL), 0);
	assert_true(is_revoked(during));
}

TEST(a_lift_ends_an_unfinished_revocation_at_its_own_time)
{
	struct ca_entry *last, *b, *l, *after;

	each_kind(1);
	last = APPLIED(journaled(3));
	b = block();
	w.ca->undo_n = CA_PORTION;
	w.ca->nonce = b->u.admin.nonce;
	MUST(apply_revoke(
	    w.ca, &b->u.admin.commands->u.revoke, &w.result, &err));
	w.ca->undo_n = 0;
	l = receipt(lift_of(b), 2);
	after = journaled(2);
	assert_false(is_revoked(last));
	APPLY(l);
	APPLY(after);
	MUST(ca_revoking_finish(w.ca, &err));
	assert_true(is_revoked(last));
	assert_false(is_revoked(after));
}

TEST(blocks_beyond_the_limit_need_a_lift_that_has_seen_them)
{
	uint8_t ids[BLOCKS_MAX + 1][BLOCK_ID_LEN];
	struct ca_block row;
	uint64_t since_ms = 0;

	each_kind(0);
	for (int n = 0; n <= BLOCKS_MAX; n++) {
		memcpy(ids[n], APPLIED(block())->u.admin.nonce, BLOCK_ID_LEN);
		since_ms = n == 0 ? w.now_ms : since_ms;
	}
	APPLY(receipt(lift_ids(span_of(ids, sizeof(ids))), 2));
	assert_int_equal(standing(&row), 1);
	assert_int_equal(row.since_ms, since_ms);
}

static bool lifts_first(const void *ctx, enum ca_revoke_by kind,
    struct span name, const uint8_t *id)
{
	return kind == by && span_eq_str(name, what) &&
	       memcmp(id, ctx, BLOCK_ID_LEN) == 0;
}

static enum ca_outcome may_issue(const struct ca_lifts *lifts)
{
	struct ca_lineage lineage;

	MUST(ca_may_issue_after(w.ca, 1, w.now_ms,
	    &world_issue(&w, WEB)->u.issue, NULL, lifts, &lineage, &w.result,
	    &err));
	return w.result.outcome;
}

TEST(a_node_issues_once_its_journal_lifts_every_logged_block)
{
	for (unsigned k = 0; each_kind(k); k++) {
		const struct ca_lifts lifts = {
		    lifts_first, APPLIED(block())->u.admin.nonce};

		assert_int_equal(may_issue(&lifts), CA_OK);
		assert_int_equal(may_issue(NULL), CA_BLOCKED);
		APPLY(block());
		assert_int_equal(may_issue(&lifts), CA_BLOCKED);
	}
}

TEST(a_row_of_blocks_is_read_as_written_and_never_past_its_limits)
{
	static const uint8_t comment[CA_COMMENT_MAX];
	static struct blocks all, back;
	struct buf row = {0}, again = {0};
	uint64_t random = 1;

	for (uint64_t n = 1; n < 300; n++) {
		uint8_t id[BLOCK_ID_LEN] = {1};

		random = random * 6364136223846793005ULL + 1;
		put_u64be(id + 8, random);
		blocks_add(&all, id,
		    &(struct ca_block){.since_ms = random >> 20,
			.comment = span_of(
			    comment, (random >> 33) % (sizeof(comment) + 1))},
		    n);
		buf_clear(&row);
		buf_clear(&again);
		blocks_write(&row, &all);
		assert_true(blocks_read(
		    &back, &(struct ca_block){.each = buf_span(&row)}));
		blocks_write(&again, &back);
		assert_true(span_eq(buf_span(&row), buf_span(&again)));
		assert_false(blocks_read(&back,
		    &(struct ca_block){.each = span_of(row.p, row.len - 1)}));
	}
	buf_add_span(&row, buf_span(&again));
	assert_false(
	    blocks_read(&back, &(struct ca_block){.each = buf_span(&row)}));
	buf_free(&row);
	buf_free(&again);
}

TEST(a_later_lift_does_not_prolong_a_block_that_has_ended)
{
	struct ca_entry *b, *after;

	each_kind(0);
	b = APPLIED(block());
	APPLY(receipt(lift_of(b), 2));
	after = journaled(2);
	APPLY(receipt(lift_of(b), 3));
	assert_false(is_revoked(APPLIED(after)));
}

TEST(an_earlier_receipt_moves_the_start_of_a_standing_block)
{
	struct ca_entry *envelope, *early;
	struct ca_block row;

	each_kind(0);
	early = receipt(envelope = block(), 2);
	APPLY(receipt(envelope, 3));
	APPLY(early);
	assert_int_equal(standing(&row), 1);
	assert_int_equal(row.since_ms, early->offline_ms);
}

TEST(an_earlier_receipt_spares_what_was_issued_and_logged_after_the_lift)
{
	struct ca_entry *envelope, *b, *l, *during, *after;

	each_kind(0);
	b = receipt(envelope = block(), 2);
	during = APPLIED(journaled(3));
	l = receipt(lift_of(b), 2);
	after = APPLIED(journaled(3));
	APPLY(receipt(envelope, 3));
	APPLY(l);
	APPLY(b);
	assert_true(is_revoked(during));
	assert_false(is_revoked(after));
}

TEST(a_lift_keeps_no_period_if_no_node_can_have_a_journal)
{
	each_kind(0);
	ORDER(cmd_policy());
	for (uint64_t node = 1; node <= 3; node++)
		sign_crl(node);
	APPLY(lift_of(APPLIED(block())));
	assert_int_equal(standing(NULL), 0);
	assert_int_equal(mem_count(&w.mem, CA_T_LATE), 0);
}

static void put_block_row(struct ca_block b)
{
	uint8_t key[CA_BLOCK_KEY_LEN];
	FREED struct buf row = {0};

	b.by = by;
	b.what = S(what);
	row_write(&row, row_block, &b);
	put_raw(CA_T_BLOCK, block_key(key, by, b.what), buf_span(&row));
}

TEST(a_lift_that_ends_nothing_leaves_a_row_of_level_8_as_it_is)
{
	struct ca_block row;

	each_kind(0);
	put_block_row((struct ca_block){.index = w.index});
	APPLY(receipt(lift_of(block()), 2));
	assert_int_equal(standing(&row), 1);
	assert_int_equal(row.each.len, 0);
}

static bool lifts_any(const void *ctx, enum ca_revoke_by kind, struct span name,
    const uint8_t *id)
{
	(void)ctx;
	(void)kind;
	(void)name;
	(void)id;
	return true;
}

TEST(a_damaged_row_of_blocks_is_reported_and_no_lift_ends_it)
{
	struct standing s;

	each_kind(0);
	put_block_row((struct ca_block){.index = 1, .each = S("damaged")});
	c = cmd_lift(by, what);
	REFUSED(standing_get(w.ca, &c.u.revoke, &s, &err), E_CORRUPT,
	    "a block's row");
	assert_int_equal(
	    may_issue(&(struct ca_lifts){.have = lifts_any}), CA_BLOCKED);
}

/* Blocks the name, as an entry would that has no room for its certificates. */
static struct ca_entry *block_unfinished(void)
{
	struct ca_entry *b = block();

	w.ca->undo_n = CA_PORTION;
	w.ca->nonce = b->u.admin.nonce;
	MUST(apply_revoke(
	    w.ca, &b->u.admin.commands->u.revoke, &w.result, &err));
	w.ca->undo_n = 0;
	return b;
}

TEST(an_unfinished_revocation_goes_on_while_another_block_stands)
{
	struct ca_entry *leaf, *lifted;

	each_kind(1);
	leaf = APPLIED(journaled(3));
	lifted = block_unfinished();
	block_unfinished();
	APPLY(receipt(lift_of(lifted), 2));
	assert_int_equal(standing(NULL), 1);
	c = cmd_revoke_all(by, what);
	MUST(revoke_unfinished(w.ca, &c.u.revoke, false, &err));
	MUST(ca_revoking_finish(w.ca, &err));
	assert_true(is_revoked(leaf));
}

TEST(a_lift_that_ends_no_block_stops_no_revocation_under_that_name)
{
	struct ca_entry *leaf;

	each_kind(0);
	by = CA_REVOKE_POD;
	what = "east/m1";
	ENTRY(world_issue(&w, WEB), i->pod_uid = S(what), CA_OK, "");
	leaf = en;
	block_unfinished();
	by = CA_REVOKE_MACHINE;
	APPLY(receipt(lift_of(block()), 2));
	assert_false(is_revoked(leaf));
	MUST(ca_revoking_finish(w.ca, &err));
	assert_true(is_revoked(leaf));
}

TEST(a_read_error_ends_no_lift_in_silence)
{
	each_kind(1);
	apply_with_read_errors(receipt(lift_of(APPLIED(block())), 2));
	assert_int_equal(standing(NULL), 0);
}

TEST(a_pods_lift_does_not_stop_the_revocation_of_a_machine_of_that_name)
{
	struct ca_entry *leaf, *mistake;

	each_kind(0);
	ENTRY(world_issue(&w, WEB),
	    (i->pod_uid = S("pod"), i->machine = S("m1")), CA_OK, "");
	leaf = en;
	by = CA_REVOKE_POD;
	what = "east/m1";
	mistake = APPLIED(block());
	by = CA_REVOKE_MACHINE;
	block_unfinished();
	by = CA_REVOKE_POD;
	APPLY(receipt(lift_of(mistake), 2));
	MUST(ca_revoking_finish(w.ca, &err));
	by = CA_REVOKE_MACHINE;
	assert_int_equal(standing(NULL), 1);
	assert_true(is_revoked(leaf));
}
