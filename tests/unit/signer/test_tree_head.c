/* The text that the log key signs for GET /v1/head. */
#include <sodium.h>

#include "../test.h"
#include "signer/tree_head.h"

#define ROOT "ab00000000000000000000000000000000000000000000000000000000000000"

static struct tree_head head_at(const char *time)
{
	struct tree_head h = {.index = 12, .tree_size = 9, .root = {0xab}};

	memcpy(h.time, time, sizeof(h.time));
	return h;
}

TEST(the_signature_covers_domain_head_and_time)
{
	static const char text[] =
	    "quorate tree head v1\neu.example\n12\n9\n" ROOT
	    "\n2026-01-31T08:00:00.250Z\n";
	const struct ca_view trust = {.trust_domain = span_str("eu.example")};
	const struct tree_head h = head_at("2026-01-31T08:00:00.250Z");
	uint8_t key[crypto_sign_PUBLICKEYBYTES], sig[CA_HEAD_SIG_LEN];
	uint8_t secret[crypto_sign_SECRETKEYBYTES];

	crypto_sign_keypair(key, secret);
	MUST(tree_head_sign(&h, &trust, secret, sig, &err));
	assert_int_equal(crypto_sign_verify_detached(
			     sig, (const uint8_t *)text, sizeof(text) - 1, key),
	    0);
}

TEST(a_time_cannot_add_a_line)
{
	const struct ca_view trust = {.trust_domain = span_str("eu.example")};
	const struct tree_head h = head_at("2026-01-31T08:00:00\n250Z");
	uint8_t secret[crypto_sign_SECRETKEYBYTES] = {0}, sig[CA_HEAD_SIG_LEN];

	assert_int_equal(
	    tree_head_sign(&h, &trust, secret, sig, &err), E_INVAL);
	assert_non_null(strstr(err.text, "not RFC 3339"));
}

TEST(nothing_is_signed_without_a_trust_domain)
{
	const struct tree_head h = head_at("2026-01-31T08:00:00.250Z");
	uint8_t secret[crypto_sign_SECRETKEYBYTES] = {0}, sig[CA_HEAD_SIG_LEN];

	assert_int_equal(
	    tree_head_sign(&h, NULL, secret, sig, &err), E_UNAVAILABLE);
	assert_non_null(strstr(err.text, "no trust domain"));
}
