/* far_key.c -- an EC or RSA key with a method of its own.  OpenSSL 3 would
 * rather have a provider for that: ten times as much code. */
#define OPENSSL_SUPPRESS_DEPRECATED
#include "pki/far_key.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/rsa.h>

#include "base/clock.h"
#include "pki/internal.h"

#define P384_POINT_LEN 97

static int ec_place = -1, rsa_place = -1; /* of the struct far_signer */
/* A token's session does one thing at a time. */
static pthread_mutex_t signing = PTHREAD_MUTEX_INITIALIZER;
static _Thread_local struct far_delay delay;

static void on_freed(
    void *key, void *ptr, CRYPTO_EX_DATA *ad, int at, long argl, void *argp)
{
	struct far_signer *k = ptr;

	(void)key;
	(void)ad;
	(void)at;
	(void)argl;
	(void)argp;
	if (k != NULL && k->close != NULL)
		k->close(k->ctx);
	free(k);
}

static size_t sign_there(
    const struct far_signer *k, struct span input, uint8_t *out, int room)
{
	uint64_t since_ms = clock_mono_ms();
	size_t n;

	ERR_set_mark(); /* a token may be OpenSSL's work too */
	pthread_mutex_lock(&signing);
	n = k->sign(k->ctx, input, out, (size_t)room);
	pthread_mutex_unlock(&signing);
	ERR_pop_to_mark();
	delay.ms += clock_mono_ms() - since_ms;
	delay.failed |= n == 0;
	return n;
}

struct far_delay far_key_take_delay(void)
{
	struct far_delay taken = delay;

	delay = (struct far_delay){0};
	return taken;
}

/* Of a longer digest the first bits count (FIPS 186-5, 6.4.1). */
static int ec_sign(int type, const uint8_t *digest, int digest_len,
    uint8_t *out, unsigned *len, const BIGNUM *kinv, const BIGNUM *r,
    EC_KEY *key)
{
	int most = EC_GROUP_order_bits(EC_KEY_get0_group(key)) / 8;

	(void)type;
	(void)kinv;
	(void)r;
	if (digest_len < SHA256_LEN)
		return 0;
	*len = (unsigned)sign_there(EC_KEY_get_ex_data(key, ec_place),
	    span_of(digest, (size_t)(digest_len < most ? digest_len : most)),
	    out, ECDSA_size(key));
	return *len > 0;
}

static int rsa_sign(
    int len, const uint8_t *digest_info, uint8_t *out, RSA *key, int padding)
{
	size_t n =
	    padding != RSA_PKCS1_PADDING
		? 0
		: sign_there(RSA_get_ex_data(key, rsa_place),
		      span_of(digest_info, (size_t)len), out, RSA_size(key));

	return n == (size_t)RSA_size(key) ? (int)n : -1;
}

/* After true, key owns kept. */
static bool wrap_ec(EVP_PKEY *key, struct far_signer *kept)
{
	static EC_KEY_METHOD *m;
	EC_KEY *ec = EC_KEY_new_by_curve_name(kept->point.len == P384_POINT_LEN
						  ? NID_secp384r1
						  : NID_X9_62_prime256v1);
	bool good;

	if (m == NULL) {
		ec_place =
		    EC_KEY_get_ex_new_index(0, NULL, NULL, NULL, on_freed);
		m = EC_KEY_METHOD_new(EC_KEY_OpenSSL());
		EC_KEY_METHOD_set_sign(m, ec_sign, NULL, NULL);
	}
	good = EC_KEY_set_method(ec, m) == 1 &&
	       EC_KEY_oct2key(ec, kept->point.p, kept->point.len, NULL) == 1 &&
	       EVP_PKEY_set1_EC_KEY(key, ec) == 1 &&
	       EC_KEY_set_ex_data(ec, ec_place, kept) == 1;
	EC_KEY_free(ec);
	return good;
}

static bool wrap_rsa(EVP_PKEY *key, struct far_signer *kept)
{
	static RSA_METHOD *m;
	RSA *rsa = RSA_new();
	bool good;

	if (m == NULL) {
		rsa_place = RSA_get_ex_new_index(0, NULL, NULL, NULL, on_freed);
		m = RSA_meth_dup(RSA_PKCS1_OpenSSL());
		RSA_meth_set_priv_enc(m, rsa_sign);
	}
	good = RSA_set_method(rsa, m) == 1 &&
	       RSA_set0_key(rsa,
		   BN_bin2bn(kept->modulus.p, (int)kept->modulus.len, NULL),
		   BN_bin2bn(kept->exponent.p, (int)kept->exponent.len, NULL),
		   NULL) == 1 &&
	       EVP_PKEY_set1_RSA(key, rsa) == 1 &&
	       RSA_set_ex_data(rsa, rsa_place, kept) == 1;
	RSA_free(rsa);
	return good;
}

enum code far_key_wrap(
    EVP_PKEY **out, const struct far_signer *k, struct err *e)
{
	struct far_signer *kept = malloc(sizeof(*kept));

	*out = NULL;
	if (kept == NULL)
		return err_nomem(e);
	*kept = *k;
	*out = EVP_PKEY_new();
	if (k->modulus.len > 0 ? wrap_rsa(*out, kept) : wrap_ec(*out, kept))
		return openssl_done(E_OK);
	EVP_PKEY_free(*out);
	*out = NULL;
	free(kept);
	return openssl_done(
	    err_set(e, E_INVAL, "it is not a P-256, P-384 or RSA key"));
}

enum code far_key_of_spki(
    EVP_PKEY **out, struct span spki, struct far_signer k, struct err *e)
{
	struct spki_parts parts = {0};
	struct span numbers;
	enum code rc = spki_split(spki, &parts, e);

	if (rc != E_OK)
		return rc;
	if (spki_is_p256(spki) || spki_is_p384(spki))
		k.point = parts.bits;
	else if (!der_take(&parts.bits, DER_SEQUENCE, &numbers, NULL) ||
		 !der_take(&numbers, DER_INTEGER, &k.modulus, NULL) ||
		 !der_take(&numbers, DER_INTEGER, &k.exponent, NULL))
		return err_set(
		    e, E_INVAL, "it is not a P-256, P-384 or RSA key");
	return far_key_wrap(out, &k, e);
}

/* ---- P-256 alone ---- */

static size_t sign_p256(
    void *ctx, struct span digest, uint8_t *out, size_t room)
{
	const struct far_key *k = ctx;
	uint8_t sig[CA_SIG_MAX];
	size_t n = k->sign(k->ctx, digest.p, sig);

	if (n > room)
		return 0;
	memcpy(out, sig, n);
	return n;
}

static void close_p256(void *ctx)
{
	struct far_key *k = ctx;

	if (k->close != NULL)
		k->close(k->ctx);
	free(k);
}

enum code far_key_make(EVP_PKEY **out, const struct far_key *k, struct err *e)
{
	struct far_key *kept = malloc(sizeof(*kept));
	const struct far_signer s = {.point = span_of(k->point, FAR_POINT_LEN),
	    .sign = sign_p256,
	    .close = close_p256,
	    .ctx = kept};
	enum code rc;

	*out = NULL;
	if (kept == NULL)
		return err_nomem(e);
	*kept = *k;
	rc = far_key_wrap(out, &s, e);
	if (rc != E_OK)
		free(kept);
	/* NOLINTNEXTLINE(*unix.Malloc): *out owns kept */
	return rc;
}
