/* Nothing verifies past a call into OpenSSL or Jansson that has failed. */
#include "../failing.h"
#include "../rsa.h"
#include "auth/internal.h"
#include "auth/jws.h"
#include "world.h"

#include <sys/mman.h>
#include <unistd.h>

#include <openssl/ecdsa.h>
#include <openssl/hmac.h>
#include <openssl/rsa.h>

#include "base/text.h"

/* clang-format off */
FAILS(BN_bin2bn, BIGNUM *, NULL, (const uint8_t *p, int n, BIGNUM *r), (p, n, r))
FAILS_LATE(BN_bn2nativepad, int, -1, (const BIGNUM *a, uint8_t *p, int n), (a, p, n))
FAILS(ECDSA_SIG_new, ECDSA_SIG *, NULL, (void), ())
FAILS(i2d_ECDSA_SIG, int, -1, (const ECDSA_SIG *sig, uint8_t **p), (sig, p))
FAILS(EVP_MD_CTX_new, EVP_MD_CTX *, NULL, (void), ())
FAILS_LATE(EVP_MD_CTX_copy_ex, int, 0, (EVP_MD_CTX *to, const EVP_MD_CTX *from),
    (to, from))
FAILS_LATE(EVP_DigestVerifyInit_ex, int, 0,
    (EVP_MD_CTX *md, EVP_PKEY_CTX **c, const char *digest, OSSL_LIB_CTX *lib,
	const char *query, EVP_PKEY *key, const OSSL_PARAM *p),
    (md, c, digest, lib, query, key, p))
FAILS_LATE(EVP_PKEY_fromdata_init, int, 0, (EVP_PKEY_CTX *c), (c))
FAILS_LATE(EVP_PKEY_get_group_name, int, 0,
    (const EVP_PKEY *key, char *name, size_t size, size_t *len),
    (key, name, size, len))
FAILS_LATE(HMAC, uint8_t *, NULL,
    (const EVP_MD *md, const void *key, int key_len, const uint8_t *p, size_t n,
	uint8_t *mac, unsigned *len), (md, key, key_len, p, n, mac, len))
FAILS_LATE(EVP_PKEY_CTX_set_rsa_padding, int, 0, (EVP_PKEY_CTX *c, int mode),
    (c, mode))
FAILS(json_dumps, char *, NULL, (const json_t *o, size_t flags), (o, flags))
/* clang-format on */

static struct buf spki;
static struct jws j;
static json_t *jwk;

void before_all(void)
{
	EVP_PKEY *key = world_key("P-256");
	char *token = world_token(key, "ES256", "{\"alg\":\"ES256\"}", "{}");
	char *payload = strchr(token, '.'), *signature = strrchr(token, '.');
	uint8_t modulus[256];
	FREED struct buf n = {0};
	json_t *o;

	*payload++ = *signature++ = '\0';
	o = json_pack("{s:s, s:s, s:s}", "protected", token, "payload", payload,
	    "signature", signature);
	MUST(jws_read(o, &j, &err));
	world_spki(&spki, key);
	memset(modulus, 0xff, sizeof(modulus));
	base64_encode(&n, span_of(modulus, sizeof(modulus)), BASE64_URL);
	jwk = json_pack(
	    "{s:s, s:s, s:s%}", "e", "AQAB", "kty", "RSA", "n", n.p, n.len);
	json_decref(o);
	free(token);
	EVP_PKEY_free(key);
}

void after_all(void)
{
	jws_free(&j);
	buf_free(&spki);
	json_decref(jwk);
}

static bool verifies(void)
{
	return jws_verify(&j, buf_span(&spki), &err) == E_OK;
}

TEST(no_signature_verifies)
{
	fails_closed(verifies);
}

static bool reads_key(void)
{
	FREED struct buf der = {0};

	return jwk_spki(jwk, &der, &err) == E_OK;
}

static uint8_t thumbprint[SHA256_LEN];

static bool has_thumbprint(void)
{
	return jwk_is(jwk, thumbprint);
}

TEST(no_key_is_read_or_recognized)
{
	char *text = json_dumps(jwk, JSON_COMPACT | JSON_SORT_KEYS);

	sha256_of(thumbprint, span_str(text));
	free(text);
	fails_closed(reads_key);
	fails_closed(has_thumbprint);
}

static struct jws bound;

static bool has_mac(void)
{
	return jws_has_mac(&bound, span_str("key"));
}

TEST(no_mac_verifies)
{
	uint8_t mac[SHA256_LEN];

	bound.header = json_pack("{s:s}", "alg", "HS256");
	buf_add_str(&bound.input, "a.b");
	HMAC(EVP_sha256(), "key", 3, bound.input.p, bound.input.len, mac, NULL);
	buf_add(&bound.sig, mac, sizeof(mac));
	fails_closed(has_mac);
	jws_free(&bound);
}

static EVP_PKEY *rsa;

static bool prepares_pss(void)
{
	EVP_MD_CTX *verifier =
	    jwt_verifier_new(jwt_alg_find(span_str("PS256")), rsa);
	bool prepared = verifier != NULL;

	EVP_MD_CTX_free(verifier);
	return prepared;
}

TEST(no_verifier_for_pss_is_left_with_another_padding)
{
	rsa = rsa_key(2048);
	fails_closed(prepares_pss);
	EVP_PKEY_free(rsa);
}

static struct world w;

/* What is logged goes to a file for the time. */
static bool takes_token_key_silently(void)
{
	int log = memfd_create("log", 0), own = dup(STDERR_FILENO);
	struct auth_keys *keys;
	char text[300] = "";
	enum code rc;

	dup2(log, STDERR_FILENO);
	rc = auth_keys_make(w.view, &keys, &err);
	dup2(own, STDERR_FILENO);
	assert_true(pread(log, text, sizeof(text) - 1, 0) >= 0);
	close(own);
	close(log);
	MUST(rc);
	auth_keys_unref(keys);
	return strstr(text, "token_key_unusable") == NULL;
}

TEST(a_token_key_that_cannot_be_prepared_is_reported)
{
	world_make(&w);
	w.view->clusters[0].removed = true;
	fails_closed(takes_token_key_silently);
	world_free(&w);
}
