/* A library call that fails gives no key, and never another one; nor does it
 * leave the signer with half a sandbox. */
#include "../failing.h"
#include "one.h"

#include <openssl/ec.h>
#include <openssl/param_build.h>
#include <seccomp.h>
#include <sodium.h>

typedef const BIGNUM *number;

/* clang-format off */
FAILS(BN_CTX_secure_new, BN_CTX *, NULL, (void), ())
FAILS(BN_CTX_get, BIGNUM *, NULL, (BN_CTX *c), (c))
FAILS(BN_bin2bn, BIGNUM *, NULL, (const uint8_t *p, int n, BIGNUM *r), (p, n, r))
FAILS(BN_sub, int, 0, (BIGNUM *r, number a, number b), (r, a, b))
FAILS(BN_nnmod, int, 0, (BIGNUM *r, number a, number b, BN_CTX *c), (r, a, b, c))
FAILS(BN_mul, int, 0, (BIGNUM *r, number a, number b, BN_CTX *c), (r, a, b, c))
FAILS(BN_gcd, int, 0, (BIGNUM *r, number a, number b, BN_CTX *c), (r, a, b, c))
FAILS(BN_div, int, 0, (BIGNUM *q, BIGNUM *r, number a, number b, BN_CTX *c),
    (q, r, a, b, c))
FAILS(BN_mod_inverse, BIGNUM *, NULL, (BIGNUM *r, number a, number b, BN_CTX *c),
    (r, a, b, c))
FAILS(EC_GROUP_new_by_curve_name, EC_GROUP *, NULL, (int nid), (nid))
FAILS(EC_POINT_new, EC_POINT *, NULL, (const EC_GROUP *g), (g))
FAILS(EC_POINT_mul, int, 0,
    (const EC_GROUP *g, EC_POINT *r, number n, const EC_POINT *q, number m,
	BN_CTX *c), (g, r, n, q, m, c))
FAILS(OSSL_PARAM_BLD_new, OSSL_PARAM_BLD *, NULL, (void), ())
FAILS(EVP_PKEY_fromdata_init, int, 0, (EVP_PKEY_CTX *c), (c))
FAILS(sodium_init, int, -1, (void), ())
FAILS(sodium_malloc, void *, NULL, (size_t n), (n))
FAILS(sodium_mprotect_readonly, int, -1, (void *p), (p))
FAILS(seccomp_init, scmp_filter_ctx, NULL, (uint32_t action), (action))
FAILS(seccomp_attr_set, int, -1,
    (scmp_filter_ctx f, enum scmp_filter_attr a, uint32_t v), (f, a, v))
/* clang-format on */

/* These two build and load no filter, so this process stays free. */
int __wrap_seccomp_rule_add(
    scmp_filter_ctx f, uint32_t action, int call, unsigned n, ...);
int __wrap_seccomp_load(scmp_filter_ctx f);

int __wrap_seccomp_rule_add(
    scmp_filter_ctx f, uint32_t action, int call, unsigned n, ...)
{
	(void)f;
	(void)action;
	(void)call;
	(void)n;
	return -call_fails();
}

int __wrap_seccomp_load(scmp_filter_ctx f)
{
	(void)f;
	return -call_fails();
}

static const uint8_t seed[SEED_LEN];
static const struct derivation rsa = {seed, CA_KEY_RSA2048, 0};
static struct rsa_search found;
static struct buf spki;

void before_all(void)
{
	EVP_PKEY *key;

	MUST(derive_rsa(&key, &rsa, &found, UINT64_MAX, &err));
	MUST(pki_key_spki(&spki, key, &err));
	EVP_PKEY_free(key);
}

void after_all(void)
{
	buf_free(&spki);
}

static bool derives_p256(void)
{
	EVP_PKEY *key;
	enum code rc =
	    derive_key(&key, &(struct derivation){seed, CA_KEY_P256, 0}, &err);

	EVP_PKEY_free(key);
	return rc == E_OK;
}

static bool derives_rsa(void)
{
	struct rsa_search almost = found;
	EVP_PKEY *key;
	enum code rc;

	almost.found = 1;
	rc = derive_rsa(&key, &rsa, &almost, UINT64_MAX, &err);
	EVP_PKEY_free(key);
	return rc == E_OK;
}

static bool recognizes_rsa(void)
{
	struct rsa_search search = {0};

	return derive_rsa_is(&rsa, buf_span(&spki), &search);
}

TEST(no_key_is_derived_or_recognized_past_a_failed_call)
{
	fails_closed(derives_p256);
	fails_closed(derives_rsa);
	fails_closed(recognizes_rsa);
}

static bool opens_keys(void)
{
	static struct signer_keys keys;
	bool opened = keys_open(&keys, w.dir, NULL, &err) == E_OK;

	keys_close(&keys);
	return opened;
}

static bool creates_keys(void)
{
	uint8_t log_key[CA_LOG_KEY_LEN];
	char dir[SCRATCH_MAX];
	enum code rc;

	scratch_make(dir);
	rc = signer_keys_create(dir, &w.anchor, log_key, &err);
	scratch_remove(dir);
	return rc == E_OK;
}

TEST(keys_are_neither_made_nor_opened_without_guarded_memory)
{
	world_open(&w);
	fails_closed(opens_keys);
	fails_closed(creates_keys);
	world_close(&w);
}

static bool locks(void)
{
	return sandbox_lock(4, 5, &err) == E_OK;
}

TEST(a_filter_that_lacks_a_rule_is_not_loaded)
{
	fails_closed(locks);
}
