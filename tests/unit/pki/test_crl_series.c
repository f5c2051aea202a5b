/* The CRLs that a root signs in advance, as OpenSSL judges them. */
#include "help.h"

#include "pki/crl_series.h"
#include "pki/x509/decode.h"

#define DAY_S 86400ULL

static struct buf own, other, series;

void before_all(void)
{
	FREED struct buf spki = {0};
	struct issuer_plan plan;

	chain_make(&chain, false);
	spki_of(&spki, chain.issuer_key);
	plan = (struct issuer_plan){.root_key = chain.root_key,
	    .root_cert = buf_span(&chain.root),
	    .trust_domain = span_str(TD),
	    .cluster = span_str(CA_SHARED_NAME),
	    .exts.crl_url = span_str("http://ca.example"),
	    .from_s = NOW_S};
	MUST(issuer_cert_make(
	    &other, &plan, buf_span(&spki), NOW_S, DAY_S, &err));
	plan.flags = PKI_SHARED | PKI_OWN_CRL;
	MUST(issuer_cert_make(
	    &own, &plan, buf_span(&spki), NOW_S, CA_SHARED_LIFE_S, &err));
	MUST(crl_series_make(&series, &plan, buf_span(&own), &err));
}

void after_all(void)
{
	chain_free(&chain);
	buf_free(&own);
	buf_free(&other);
	buf_free(&series);
}

static enum code served(struct buf *der, size_t len, uint64_t at_s)
{
	return crl_series_at(
	    der, span_of(series.p, len), buf_span(&chain.root), at_s, &err);
}

static int verdict(const struct buf *cert, uint64_t fetched_s, uint64_t used_s)
{
	X509_STORE *store = X509_STORE_new();
	X509_STORE_CTX *ctx = X509_STORE_CTX_new();
	FREED struct buf der = {0};
	X509 *root = pki_cert_decode(buf_span(&chain.root));
	X509 *issuer = pki_cert_decode(buf_span(cert));
	X509_CRL *crl;
	int why;

	MUST(served(&der, series.len, fetched_s));
	crl = d2i_X509_CRL(NULL, &(const uint8_t *){der.p}, (long)der.len);
	X509_STORE_add_cert(store, root);
	X509_STORE_add_crl(store, crl);
	X509_STORE_CTX_init(ctx, store, issuer, NULL);
	X509_STORE_CTX_set_flags(ctx, X509_V_FLAG_CRL_CHECK);
	X509_STORE_CTX_set_time(ctx, 0, (time_t)used_s);
	(void)X509_verify_cert(ctx);
	why = X509_STORE_CTX_get_error(ctx);
	X509_STORE_CTX_free(ctx);
	X509_STORE_free(store);
	X509_CRL_free(crl);
	X509_free(issuer);
	X509_free(root);
	return why;
}

TEST(a_served_crl_lasts_at_least_46_hours_and_at_most_seven_days)
{
	uint64_t seed = 1, last_s = NOW_S + CA_SHARED_LIFE_S - 1;

	for (uint64_t i = 0; i < 12; i++) {
		uint64_t at_s; /* on either side of a change of the CRL */

		seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
		at_s = NOW_S + (1 + (seed >> 33) % 360) * CRL_SERIES_STEP_S -
		       i % 2;
		assert_int_equal(verdict(&own, at_s, at_s - 1800), X509_V_OK);
		assert_int_equal(
		    verdict(&own, at_s, at_s + 46 * 3600ULL), X509_V_OK);
		assert_int_equal(verdict(&own, at_s, at_s + 7 * DAY_S),
		    X509_V_ERR_CRL_HAS_EXPIRED);
	}
	assert_int_equal(verdict(&own, NOW_S - 60, NOW_S - 60), X509_V_OK);
	assert_int_equal(verdict(&own, last_s, last_s), X509_V_OK);
}

TEST(it_says_nothing_about_other_issuers)
{
	assert_int_equal(
	    verdict(&other, NOW_S, NOW_S), X509_V_ERR_DIFFERENT_CRL_SCOPE);
	assert_int_equal(verdict(&chain.issuer, NOW_S, NOW_S),
	    X509_V_ERR_DIFFERENT_CRL_SCOPE);
}

TEST(a_truncated_series_has_no_last_crl)
{
	FREED struct buf der = {0};

	for (size_t len = 0; len < series.len; len += 1 + len / 50)
		REFUSED(served(&der, len, NOW_S + CA_SHARED_LIFE_S), E_NOTFOUND,
		    "no current CRL");
}
