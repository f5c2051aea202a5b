/* The issuers to come: who has their keys, and when each begins. */
#include "help.h"

#include "pki/issuer_keys.h"

#define DAY_S 86400ULL

static struct ca_issuer_keys keys;

void before_all(void)
{
	chain_make(&chain, false);
	for (keys.n = 0; keys.n < CA_ISSUERS_AHEAD; keys.n++) {
		FREED struct buf spki = {0};
		EVP_PKEY *key;

		MUST(pki_key_new(CA_KEY_P256, &key, &err));
		MUST(pki_key_spki(&spki, key, &err));
		memcpy(keys.keys[keys.n].spki, spki.p, CA_P256_SPKI_LEN);
		keys.keys[keys.n].spki_len = spki.len;
		EVP_PKEY_free(key);
	}
}

void after_all(void)
{
	chain_free(&chain);
}

/* Returns how many there are; the first begins at from_s. */
static size_t plan(uint64_t from_s, uint64_t until_s)
{
	const struct issuer_plan p = {.root_key = chain.root_key,
	    .root_cert = buf_span(&chain.root),
	    .trust_domain = span_str(TD),
	    .cluster = span_str("east"),
	    .from_s = from_s,
	    .until_s = until_s};
	struct ca_crypto crypto = pki_ca_crypto();
	uint64_t ended_s = 0;
	struct issuer_certs c;
	size_t n;

	MUST(issuer_certs_make(&c, &p, &keys, &err));
	for (size_t i = 0; i < c.n; i++) {
		struct ca_cert_facts f;

		HOLDS(crypto.issuer(crypto.ctx, buf_span(&c.der[i]),
		    buf_span(&chain.root), &f, &err));
		assert_true(span_eq(
		    f.spki, span_of(keys.keys[i].spki, CA_P256_SPKI_LEN)));
		assert_int_equal(f.not_before_s + CA_BACKDATE_S,
		    i == 0 ? from_s : ended_s - CA_ISSUER_OVERLAP_S);
		ended_s = f.not_after_s;
	}
	n = c.n;
	issuer_certs_free(&c);
	return n;
}

TEST(each_begins_a_month_before_the_last_one_ends)
{
	assert_int_equal(plan(NOW_S, NOW_S + CA_ISSUERS_AHEAD_S), 6);
	assert_int_equal(plan(NOW_S, NOW_S), 1);
	assert_int_equal(plan(NOW_S, NOW_S + 366 * DAY_S), 2);
}

/* The root lives for ten years: what would end with it within a month is not
 * signed. */
TEST(none_begins_when_the_root_ends)
{
	uint64_t root_s = NOW_S + 3652 * DAY_S;

	assert_int_equal(plan(root_s - 400 * DAY_S, UINT64_MAX), 2);
	assert_int_equal(plan(root_s - 29 * DAY_S, UINT64_MAX), 0);
}
