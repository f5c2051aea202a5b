/* CRLs of the signer's own issuer: what it signs is what it was given, and
 * OpenSSL takes it for the issuer's. */
#include "one.h"

#include <openssl/x509v3.h>

#include "base/clock.h"

void before_each(void)
{
	begin();
}

void after_each(void)
{
	end();
}

/* ---- Asking ---- */

static struct ca_revoked *rows_of(size_t n)
{
	struct ca_revoked *rows = calloc(n + 1, sizeof(*rows));

	assert_non_null(rows);
	for (size_t i = 0; i < n; i++) {
		rows[i].serial[0] = 0x41;
		put_u64be(rows[i].serial + 8, i);
		rows[i].revoked_s = w.now_s - i % 1000;
		rows[i].reason = i % 7 == 0 ? 0 : 4;
	}
	return rows;
}

static struct signer_crl crl_of(
    uint64_t number, const struct ca_revoked *rows, size_t n)
{
	return (struct signer_crl){.issuer = first_issuer(),
	    .number = number,
	    .this_s = w.now_s - 600,
	    .next_s = w.now_s + 7 * 86400,
	    .rows = rows,
	    .n = n};
}

static enum code sign(uint64_t number, const struct ca_revoked *rows, size_t n)
{
	const struct signer_crl c = crl_of(number, rows, n);
	uint8_t sig[CA_ANY_SIG_MAX], sum[SHA256_LEN];
	size_t len;

	return signer_sign_crl(s, &c, sig, &len, sum, &err);
}

/* What every node derives must be what was signed, and OpenSSL agrees. */
static void check(const struct signer_crl *c, struct span sig,
    const uint8_t tbs_sha256[SHA256_LEN])
{
	uint8_t sum[SHA256_LEN];
	FREED struct buf tbs = {0}, der = {0};
	const uint8_t *p = w.issuer.p;
	X509 *issuer = d2i_X509(NULL, &p, (long)w.issuer.len);
	X509_CRL *crl;

	assert_non_null(issuer);
	MUST(pki_crl_tbs(&tbs, buf_span(&w.issuer), c->number, c->this_s,
	    c->next_s, c->rows, c->n, &err));
	sha256_of(sum, buf_span(&tbs));
	assert_memory_equal(sum, tbs_sha256, SHA256_LEN);
	MUST(pki_crl_der(&der, buf_span(&tbs), sig, &err));
	p = der.p;
	crl = d2i_X509_CRL(NULL, &p, (long)der.len);
	assert_non_null(crl);
	assert_int_equal(X509_CRL_verify(crl, X509_get0_pubkey(issuer)), 1);
	if (c->n > 0)
		assert_int_equal(
		    sk_X509_REVOKED_num(X509_CRL_get_REVOKED(crl)), c->n);
	X509_CRL_free(crl);
	X509_free(issuer);
}

static void sign_and_check(uint64_t number, size_t n)
{
	struct ca_revoked *rows = rows_of(n);
	const struct signer_crl c = crl_of(number, rows, n);
	uint8_t sig[CA_ANY_SIG_MAX], sum[SHA256_LEN];
	size_t len = 0;

	MUST(signer_sign_crl(s, &c, sig, &len, sum, &err));
	check(&c, span_of(sig, len), sum);
	free(rows);
}

/* ---- Tests ---- */

TEST(what_is_signed_is_what_was_given)
{
	/* Around what one packet holds: 1,022 rows. */
	static const size_t sizes[] = {0, 1, 3, 1021, 1022, 1023, 2044, 2045};

	feed_genesis();
	for (size_t i = 0; i < ROWS(sizes); i++)
		sign_and_check(i + 1, sizes[i]);
}

TEST(numbers_only_grow)
{
	feed_genesis();
	assert_int_equal(sign(0, NULL, 0), E_CONFLICT);
	MUST(sign(5, NULL, 0));
	assert_int_equal(sign(5, NULL, 0), E_CONFLICT);
	assert_int_equal(sign(4, NULL, 0), E_CONFLICT);
	sign_and_check(6, 1);
	sign_and_check(60, 1);
}

/* The issuer began two minutes ago: so its certificate says. */
TEST(a_number_or_an_end_far_ahead_is_refused)
{
	static const struct {
		const char *why;
		uint64_t number, ahead_s;
		enum code code;
	} rows[] = {
	    {"until 9999", 1, 251000000000, E_DENIED},
	    {"past all time", 1, UINT64_MAX / 2, E_DENIED},
	    {"a year", 1, 366 * 86400, E_DENIED},
	    {"two minutes too long", 1, CA_CRL_LIFE_S + 120, E_DENIED},
	    {"a leader's clock before ours", 1, CA_CRL_LIFE_S + 30, E_OK},
	    {"2^62", 1ULL << 62, 3600, E_DENIED},
	    {"the last of all", UINT64_MAX, 3600, E_DENIED},
	    {"one that could not be yet", CA_BACKDATE_S + 60, 3600, E_DENIED},
	    {"one a second until now", CA_BACKDATE_S, 3600, E_OK},
	};
	uint8_t sig[CA_ANY_SIG_MAX], sum[SHA256_LEN];

	feed_genesis();
	for (size_t i = 0; i < ROWS(rows); i++) {
		struct signer_crl c = crl_of(rows[i].number, NULL, 0);
		size_t len;

		c.next_s = w.now_s + rows[i].ahead_s;
		if (signer_sign_crl(s, &c, sig, &len, sum, &err) !=
		    rows[i].code)
			fail_msg("%s: %s", rows[i].why, err.text);
	}
}

TEST(without_a_certificate_nothing_is_signed)
{
	assert_int_equal(sign(1, NULL, 0), E_CONFLICT);
	feed_genesis();
	sign_and_check(1, 2); /* the refusal took no number */
}

/* A refusal takes no number either. */
TEST(what_cannot_stand_on_a_crl_is_refused)
{
	struct ca_revoked *rows = rows_of(3);

	feed_genesis();
	rows[1].reason = (enum ca_reason)7;
	assert_int_equal(sign(1, rows, 3), E_INVAL);
	rows[1].reason = (enum ca_reason)0;
	rows[2].revoked_s = UINT64_MAX;
	assert_int_equal(sign(1, rows, 3), E_INVAL);
	assert_int_equal(sign(1, rows, (size_t)CA_CRL_ROWS_MAX + 1), E_INVAL);
	free(rows);
	sign_and_check(1, 3);
}

TEST(a_retired_issuer_signs_crls_and_no_leaf)
{
	struct ca_admin c = {.kind = CA_ADMIN_RETIRE_ISSUER, .force = true};
	const struct ca_issue i = world_leaf(&w, URI);
	struct signer_answer a;

	feed_genesis();
	sign_and_check(1, 1);
	MUST(pki_key_id(world_issuer_spki(&w, 0), c.u.retire_issuer, &err));
	feed(E_OK, &c, 1);
	ask(2, &i);
	wait_answer(&a);
	assert_int_equal(a.code, E_CONFLICT);
	assert_non_null(strstr(a.why, "retired"));
	sign_and_check(2, 30);
}

/* Thirty packets of rows among leaves that are on their way. */
TEST(many_rows_and_leaves_do_not_mix)
{
	enum { LEAVES = 200, MANY = 30000 };
	struct signer_answer a;
	uint64_t next = 0, asked = 0;

	feed_genesis();
	for (uint64_t number = 1; number <= 3; number++) {
		for (int k = 0; k < LEAVES; k++) {
			const struct ca_issue i = world_leaf(&w, URI);
			enum code rc = signer_ask(s, asked, &i, &err);

			if (rc == E_UNAVAILABLE) /* the socket is full */
				break;
			MUST(rc);
			asked++;
		}
		assert_true(asked > next);
		sign_and_check(number, MANY);
		for (; next < asked; next++) {
			wait_answer(&a);
			assert_int_equal(a.id, next);
			MUST(a.code);
		}
	}
	assert_int_equal(signer_receive(s, &a, NULL), E_NOTFOUND);
}
