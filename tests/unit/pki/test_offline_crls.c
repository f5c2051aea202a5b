/* test_offline_crls.c -- Reading an issuer's CRL from a file of several. */
#include "help.h"

#include "pki/crl_overlay.h"

#define ENTRIES_MAX 20

static unsigned seed = 88;
static struct ca_offline_crl found;

static size_t below(size_t n)
{
	return (size_t)rand_r(&seed) % n;
}

static bool finds(struct span file, uint64_t logged_number)
{
	static struct ca_issuer issuer;
	struct ca_crl logged = {.number = logged_number};
	const struct ca_view v = {
	    .issuers = &issuer, .issuers_n = 1, .crls = &logged, .crls_n = 1};

	issuer.cert = buf_span(&chain.issuer);
	return crl_overlay_offline(&v, file, issuer.key_id, &found);
}

static void assert_lists(const struct ca_revoked *rows, size_t n)
{
	struct ca_revoked *got;
	size_t got_n;

	MUST(pki_crl_tbs_rows(found.tbs, &got, &got_n, &err));
	assert_int_equal(got_n, n);
	for (size_t i = 0; i < n; i++) {
		assert_memory_equal(
		    got[i].serial, rows[i].serial, CA_SERIAL_LEN);
		assert_int_equal(got[i].revoked_s, rows[i].revoked_s);
		assert_int_equal(got[i].reason, rows[i].reason);
	}
	free(got);
}

TEST(a_random_crl_is_read_back_only_if_it_is_newer_and_intact)
{
	for (int round = 0; round < 100; round++) {
		struct ca_revoked rows[ENTRIES_MAX];
		size_t n = below(ENTRIES_MAX + 1), number = 1 + below(100000),
		       at;
		FREED struct buf file = {0};

		for (size_t i = 0; i < n; i++) {
			rows[i] = (struct ca_revoked){
			    .serial = {0x40, (uint8_t)i}, .reason = below(2)};
			rows[i].revoked_s = NOW_S - below(86400);
		}
		for (size_t others = below(3); others > 0; others--)
			crl_make(&file, buf_span(&chain.root), chain.root_key,
			    number + 1, NULL, 0);
		at = file.len;
		crl_make(&file, buf_span(&chain.issuer), chain.issuer_key,
		    number, rows, n);
		assert_true(finds(buf_span(&file), number - 1));
		assert_lists(rows, n);
		assert_false(finds(buf_span(&file), number));
		at += below(file.len - at);
		assert_false(finds(span_of(file.p, at), 0));
		file.p[at] ^= (uint8_t)(1 + below(255));
		assert_false(finds(buf_span(&file), 0));
	}
}
