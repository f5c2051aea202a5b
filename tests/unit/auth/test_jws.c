/* The JSON Web Signatures of ACME requests (RFC 8555 §6.2). */
#include <openssl/core_names.h>
#include <openssl/hmac.h>

#include "../test.h"
#include "auth/jws.h"
#include "base/text.h"
#include "world.h"

#define TEXT_MAX 2000

static EVP_PKEY *p256, *p521, *rsa;
static struct jws j;

void before_all(void)
{
	p256 = world_key("P-256");
	p521 = world_key("P-521");
	rsa = world_key("RSA");
}

void after_each(void)
{
	jws_free(&j);
	j = (struct jws){0};
}

void after_all(void)
{
	EVP_PKEY_free(p256);
	EVP_PKEY_free(p521);
	EVP_PKEY_free(rsa);
}

static void add_number(
    struct buf *out, const EVP_PKEY *key, const char *name, int len)
{
	uint8_t bytes[256];
	BIGNUM *n = NULL;

	assert_true(EVP_PKEY_get_bn_param(key, name, &n));
	assert_int_equal(BN_bn2binpad(n, bytes, len), len);
	base64_encode(out, span_of(bytes, (size_t)len), BASE64_URL);
	BN_free(n);
}

/* In the form that RFC 7638 §3.2 hashes. */
static void add_jwk(struct buf *out, const EVP_PKEY *key)
{
	int bits = EVP_PKEY_get_bits(key), len = (bits + 7) / 8;

	if (key == rsa) {
		buf_add_str(out, "{\"e\":\"AQAB\",\"kty\":\"RSA\",\"n\":\"");
		add_number(out, key, OSSL_PKEY_PARAM_RSA_N, len);
	} else {
		buf_printf(
		    out, "{\"crv\":\"P-%d\",\"kty\":\"EC\",\"x\":\"", bits);
		add_number(out, key, OSSL_PKEY_PARAM_EC_PUB_X, len);
		buf_add_str(out, "\",\"y\":\"");
		add_number(out, key, OSSL_PKEY_PARAM_EC_PUB_Y, len);
	}
	buf_add_str(out, "\"}");
}

/* Into j.  Then `member` is set to `value`, unless that is NULL. */
static enum code read_signed(EVP_PKEY *key, const char *alg, const char *header,
    const char *member, const char *value)
{
	char *token = world_token(key, alg, header, "{}");
	char *payload = strchr(token, '.'), *signature = strrchr(token, '.');
	json_t *o;
	enum code rc;

	*payload++ = *signature++ = '\0';
	o = json_pack("{s:s, s:s, s:s}", "protected", token, "payload", payload,
	    "signature", signature);
	if (member != NULL)
		json_object_set_new(o, member, json_string(value));
	jws_free(&j);
	rc = jws_read(o, &j, &err);
	json_decref(o);
	free(token);
	return rc;
}

static enum code read_header(const char *header)
{
	return read_signed(p256, "ES256", header, NULL, NULL);
}

static enum code read_with_key(const EVP_PKEY *key, uint8_t *thumbprint)
{
	FREED struct buf jwk = {0};
	char header[TEXT_MAX];

	add_jwk(&jwk, key);
	sha256_of(thumbprint, buf_span(&jwk));
	snprintf(header, sizeof(header), "{\"jwk\":%.*s}", (int)jwk.len, jwk.p);
	return read_header(header);
}

TEST(all_of_the_header_is_protected_and_each_part_decodes)
{
	static const char *const rows[][2] = {{"header", "unprotected"},
	    {"protected", "W10"}, {"payload", "W10"}, {"signature", "!"}};

	for (size_t i = 0; i < ROWS(rows); i++)
		REFUSED(
		    read_signed(p256, "ES256", "{}", rows[i][0], rows[i][1]),
		    E_INVAL, "not a JWS");
	REFUSED(read_header("{\"crit\":[\"b64\"]}"), E_INVAL, "not a JWS");
	MUST(read_header("{}"));
	assert_non_null(j.payload);
	assert_int_equal(j.spki.len, 0);
	MUST(read_signed(p256, "ES256", "{}", "payload", ""));
	assert_null(j.payload);
}

TEST(the_headers_key_has_the_thumbprint_of_rfc_7638)
{
	const EVP_PKEY *const keys[] = {p256, rsa};
	uint8_t thumbprint[SHA256_LEN];

	for (size_t i = 0; i < ROWS(keys); i++) {
		MUST(read_with_key(keys[i], thumbprint));
		assert_memory_equal(j.thumbprint, thumbprint, SHA256_LEN);
		assert_true(
		    jwk_is(json_object_get(j.header, "jwk"), thumbprint));
		thumbprint[0] ^= 1;
		assert_false(
		    jwk_is(json_object_get(j.header, "jwk"), thumbprint));
	}
}

TEST(an_accounts_key_is_of_a_kind_that_the_log_holds)
{
	uint8_t thumbprint[SHA256_LEN];

	REFUSED(read_with_key(p521, thumbprint), E_INVAL, "must be P-256");
	REFUSED(read_header("{\"jwk\":{\"kty\":\"oct\"}}"), E_INVAL,
	    "must be P-256");
	REFUSED(read_header("{\"jwk\":{\"kty\":\"RSA\"}}"), E_INVAL,
	    "\"n\" is missing");
}

TEST(a_signature_is_by_the_accounts_key_with_its_algorithm)
{
	FREED struct buf ec = {0}, other = {0};

	world_spki(&ec, p256);
	world_spki(&other, rsa);
	MUST(read_header("{\"alg\":\"ES256\"}"));
	MUST(jws_verify(&j, buf_span(&ec), &err));
	REFUSED(jws_verify(&j, buf_span(&other), &err), E_UNAUTH, "not verify");
	REFUSED(jws_verify(&j, span_str("junk"), &err), E_UNAUTH, "not verify");
	REFUSED(jws_verify(&j, SPAN_EMPTY, &err), E_UNAUTH, "not verify");
	j.sig.p[0] ^= 1;
	REFUSED(jws_verify(&j, buf_span(&ec), &err), E_UNAUTH, "not verify");
	MUST(read_header("{\"alg\":\"none\"}"));
	REFUSED(
	    jws_verify(&j, buf_span(&ec), &err), E_UNSUPPORTED, "algorithm");
}

TEST(a_key_of_another_curve_does_not_verify_under_the_algorithm)
{
	EVP_PKEY *key = world_key("secp256k1");
	FREED struct buf spki = {0};

	world_spki(&spki, key);
	MUST(read_signed(key, "ES256", "{\"alg\":\"ES256\"}", NULL, NULL));
	REFUSED(jws_verify(&j, buf_span(&spki), &err), E_UNAUTH, "not verify");
	EVP_PKEY_free(key);
}

static void give_mac(const char *header, size_t len)
{
	uint8_t mac[SHA256_LEN + 1] = {0};

	MUST(read_header(header));
	HMAC(EVP_sha256(), "key", 3, j.input.p, j.input.len, mac, NULL);
	buf_clear(&j.sig);
	buf_add(&j.sig, mac, len);
}

TEST(a_binding_has_the_hs256_mac_of_its_key)
{
	give_mac("{\"alg\":\"HS256\"}", SHA256_LEN);
	assert_true(jws_has_mac(&j, span_str("key")));
	assert_false(jws_has_mac(&j, span_str("other")));
	give_mac("{\"alg\":\"HS256\"}", SHA256_LEN + 1);
	assert_false(jws_has_mac(&j, span_str("key")));
	give_mac("{\"alg\":\"none\"}", SHA256_LEN);
	assert_false(jws_has_mac(&j, span_str("key")));
}
