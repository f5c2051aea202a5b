/* test_skip.c -- an entry that the root key has skipped. */
#include "one.h"

static const struct span poison = {(const uint8_t *)"poison", 6};

/* What key signs for that trust domain, index and entry. */
static struct span word_of(
    const char *key, const char *td, uint64_t index, struct span entry)
{
	uint8_t sum[SHA256_LEN];
	FREED struct buf input = {0};
	struct span sig;

	sha256_of(sum, entry);
	assert_true(ca_skip_input(&input, span_str(td), index, sum));
	sig = fake_sign(&w, key, buf_span(&input));
	return sig;
}

static enum code skip_it(struct span sig)
{
	return ca_skip(w.ca, w.index + 1, poison, sig, &w.result, &err);
}

TEST(only_the_root_key_skips_and_only_that_entry)
{
	uint64_t at = w.index + 1;
	const struct {
		const char *why, *key, *td;
		uint64_t index;
		struct span entry;
	} rows[] = {
	    {"an operator", "alice", "td", at, poison},
	    {"another trust domain", "root", "other", at, poison},
	    {"another index", "root", "td", at + 1, poison},
	    {"another entry", "root", "td", at, span_str("entry")},
	};

	for (size_t i = 0; i < ROWS(rows); i++)
		if (skip_it(word_of(rows[i].key, rows[i].td, rows[i].index,
			rows[i].entry)) != E_DENIED)
			fail_msg("%s may skip", rows[i].why);
	assert_int_equal(ca_applied(w.ca), w.index);
	MUST(skip_it(word_of("root", "td", at, poison)));
	assert_int_equal(ca_applied(w.ca), at);
}

TEST(it_is_an_outcome_of_its_own)
{
	uint64_t at = w.index + 1, time_ms = ca_time_ms(w.ca);
	struct ca_record rec;
	struct world copy;

	MUST(skip_it(word_of("root", "td", at, poison)));
	assert_int_equal(w.result.outcome, CA_SKIPPED);
	MUST(ca_record_get(w.ca, at, &rec, &err));
	assert_int_equal(rec.outcome, CA_SKIPPED);
	assert_true(span_eq(rec.raw, poison));
	assert_int_equal(ca_time_ms(w.ca), time_ms);
	/* Whoever comes later has it from the record. */
	MUST(world_restore(&copy, &w.mem, &err));
	world_close(&copy);
	w.index = at;
	w.leaves++;
	assert_int_equal(
	    world_apply(&w, world_issue(&w, "spiffe://td/ns/app/sa/web")),
	    CA_OK);
}

/* There is no root key to ask. */
TEST(genesis_is_not_skipped)
{
	struct world empty;

	world_open(&empty);
	assert_int_equal(
	    ca_skip(empty.ca, 1, poison, word_of("root", "td", 1, poison),
		&empty.result, &err),
	    E_NOTFOUND);
	world_close(&empty);
}

static bool says_yes(
    void *ctx, struct span spki, struct span msg, struct span sig)
{
	(void)ctx;
	(void)spki;
	(void)msg;
	(void)sig;
	return true;
}

/* ECDSA signs one text differently each time, and operators may have made a
 * skip for each node. */
TEST(nodes_may_hold_different_signatures)
{
	struct ca_crypto lenient = fake_crypto();
	struct world other;
	struct buf why = {0};

	lenient.verify_issuer = says_yes;
	world_started(&other);
	ca_close(w.ca);
	ca_close(other.ca);
	MUST(ca_open(&w.ca, mem_db(&w.mem), lenient, &err));
	MUST(ca_open(&other.ca, mem_db(&other.mem), lenient, &err));
	MUST(skip_it(span_str("one")));
	MUST(ca_skip(other.ca, other.index + 1, poison, span_str("another"),
	    &other.result, &err));
	if (!mem_same(&w.mem, &other.mem, &why))
		fail_msg("%.*s", (int)why.len, (const char *)why.p);
	world_close(&other);
}
