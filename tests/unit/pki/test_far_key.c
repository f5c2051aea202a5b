/* Keys whose signatures are made elsewhere: to OpenSSL they are like others. */
#include "help.h"

#include "pki/far_key.h"

static struct elsewhere {
	EVP_PKEY *key;
	bool refuses, closed;
} there;

static size_t sign(
    void *ctx, const uint8_t digest[SHA256_LEN], uint8_t out[CA_SIG_MAX])
{
	const struct elsewhere *t = ctx;
	EVP_PKEY_CTX *c = EVP_PKEY_CTX_new(t->key, NULL);
	size_t len = CA_SIG_MAX;
	bool good = !t->refuses && EVP_PKEY_sign_init(c) == 1 &&
		    EVP_PKEY_sign(c, out, &len, digest, SHA256_LEN) == 1;

	EVP_PKEY_CTX_free(c);
	return good ? len : 0;
}

static void closes(void *ctx)
{
	struct elsewhere *t = ctx;

	t->closed = true;
}

TEST(a_far_key_signs_as_the_one_it_stands_for)
{
	struct far_key k = {.sign = sign, .close = closes, .ctx = &there};
	const struct span text = span_str("text");
	struct buf spki = {0}, same = {0}, sig = {0}, cert = {0};
	EVP_PKEY *far;

	MUST(pki_key_new(CA_KEY_P256, &there.key, &err));
	MUST(pki_key_spki(&spki, there.key, &err));
	memcpy(k.point, spki.p + spki.len - FAR_POINT_LEN, FAR_POINT_LEN);
	MUST(far_key_make(&far, &k, &err));

	MUST(pki_key_spki(&same, far, &err));
	assert_true(span_eq(buf_span(&spki), buf_span(&same)));
	MUST(pki_sign(&sig, far, text, &err));
	assert_true(pki_verify(buf_span(&spki), text, buf_span(&sig)));
	MUST(
	    pki_operator_cert(&cert, far, span_str("alice"), 1700000000, &err));
	there.refuses = true;
	assert_int_equal(pki_sign(&sig, far, text, &err), E_INTERNAL);
	assert_false(there.closed);
	EVP_PKEY_free(far);
	assert_true(there.closed);
	no_leftovers();

	there.closed = false;
	k.point[5] ^= 1;
	assert_int_equal(far_key_make(&far, &k, &err), E_INVAL);
	assert_null(far);
	assert_false(there.closed);
	no_leftovers();
	EVP_PKEY_free(there.key);
	buf_free(&spki);
	buf_free(&same);
	buf_free(&sig);
	buf_free(&cert);
}
