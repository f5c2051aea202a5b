/* test_note.c -- heads as C2SP's signed-note has them.  tests/interop has Go's
 * opinion of them. */
#include <sodium.h>

#include "../test.h"
#include "pki/pki.h"

#define VOTERS 3 /* node 4 has no vote */

static struct ca_node nodes[VOTERS + 1];
static struct ca_view view = {.nodes = nodes, .nodes_n = VOTERS + 1};
static uint8_t secret[VOTERS + 1][64];
static struct buf note, keys;

/* Signed by the first so many nodes, from that one on. */
static void make(size_t from, size_t n)
{
	struct ca_signed_head s = {
	    .head = {.index = 12, .tree_size = 9, .root = {1}}};

	for (; s.by_n < n; s.by_n++) {
		s.by[s.by_n].node = nodes[from + s.by_n].id;
		assert_true(pki_head_sign(&s.by[s.by_n], secret[from + s.by_n],
		    view.trust_domain, &s.head));
	}
	buf_clear(&note);
	MUST(pki_head_note(&note, &view, &s, &err));
}

void before_all(void)
{
	view.trust_domain = span_str("corp.example");
	for (size_t i = 0; i <= VOTERS; i++) {
		const uint8_t seed[32] = {(uint8_t)i};

		nodes[i].id = i + 1;
		nodes[i].member =
		    i < VOTERS ? CA_MEMBER_VOTER : CA_MEMBER_LEARNER;
		crypto_sign_seed_keypair(nodes[i].log_key, secret[i], seed);
	}
	MUST(pki_note_keys(&keys, &view, NOTE_SIGNER, &err));
}

void after_all(void)
{
	buf_free(&note);
	buf_free(&keys);
}

TEST(a_majority_of_the_keys_has_to_sign)
{
	static const struct {
		size_t from, n, signers;
	} rows[] = {
	    {0, 3, 3}, {1, 2, 2}, {1, 3, 2}, {0, 1, 1}, {2, 2, 1}, {0, 0, 0}};
	struct pki_note is;

	for (size_t i = 0; i < ROWS(rows); i++) {
		make(rows[i].from, rows[i].n);
		assert_int_equal(
		    pki_note_check(buf_span(&note), buf_span(&keys), &is, &err),
		    rows[i].signers > 1 ? E_OK : E_DENIED);
		assert_int_equal(is.signers, rows[i].signers);
		assert_int_equal(is.keys, VOTERS);
		assert_int_equal(is.head.tree_size, 9);
		assert_true(span_eq_str(is.trust_domain, "corp.example"));
	}
}

static void drop_last_lines(size_t n)
{
	while (n-- > 0)
		do
			note.len--;
		while (note.p[note.len - 1] != '\n');
}

/* Who has two of three signatures has none to spare. */
TEST(no_byte_can_be_another)
{
	struct pki_note is;

	make(0, 2);
	drop_last_lines(2); /* the cosignatures */
	for (size_t i = 0; i < note.len; i++) {
		note.p[i] ^= 1;
		if (pki_note_check(
			buf_span(&note), buf_span(&keys), &is, NULL) == E_OK)
			fail_msg("byte %zu is another", i);
		note.p[i] ^= 1;
	}
	for (size_t i = 0; i < keys.len; i++) {
		keys.p[i] ^= 1;
		if (pki_note_check(
			buf_span(&note), buf_span(&keys), &is, NULL) == E_OK)
			fail_msg("byte %zu of the keys is another", i);
		keys.p[i] ^= 1;
	}
}

TEST(one_signature_is_one_vote)
{
	const uint8_t *last;
	struct pki_note is;

	make(0, 1);
	last = memrchr(note.p, ' ', note.len);
	while (memcmp(last, "\n\n", 2) != 0)
		last--;
	last += 2;
	for (size_t n = (size_t)(note.p + note.len - last), i = 0; i < 2; i++) {
		FREED struct buf line = {0};

		buf_add(&line, note.p + note.len - n, n);
		buf_add_span(&note, buf_span(&line));
	}
	REFUSED(pki_note_check(buf_span(&note), buf_span(&keys), &is, &err),
	    E_DENIED, "1 of 3");
}

TEST(a_key_that_is_named_again_has_one_vote)
{
	struct note_key k =
	    note_key_of(view.trust_domain, &nodes[0], NOTE_SIGNER);
	FREED struct buf more = {0};
	struct pki_note is;

	make(0, 1);
	buf_add_span(&more, buf_span(&keys));
	for (int i = 0; i < 2; i++) {
		note_key_write(&more, &k);
		buf_add_str(&more, "\n");
	}
	REFUSED(pki_note_check(buf_span(&note), buf_span(&more), &is, &err),
	    E_DENIED, "1 of 3");
}

TEST(a_cosignature_is_of_one_key_time_and_head)
{
	struct note_key k =
	    note_key_of(view.trust_domain, &nodes[1], NOTE_COSIGNER);
	FREED struct buf line = {0};
	struct pki_note is;

	make(0, 2);
	MUST(pki_note_check(buf_span(&note), buf_span(&keys), &is, &err));
	buf_add_span(&line,
	    pki_note_line(is.signatures, &k, view.trust_domain, &is.head));
	assert_non_null(memmem(line.p, line.len, "/quorate/node/2 ", 16));
	for (size_t i = 0; i < line.len; i++) {
		line.p[i] ^= 1;
		if (pki_note_line(
			buf_span(&line), &k, view.trust_domain, &is.head)
			.len > 0)
			fail_msg("byte %zu is another", i);
		line.p[i] ^= 1;
	}
	is.head.mark++;
	assert_int_equal(
	    pki_note_line(buf_span(&line), &k, view.trust_domain, &is.head).len,
	    0);
}
