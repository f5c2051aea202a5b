/* A library call that fails gives no key, and never another one; nor does it
 * leave the signer with half a sandbox. */
#include "../failing.h"
#include "one.h"

#include <openssl/ec.h>
#include <openssl/param_build.h>
#include <seccomp.h>
#include <sodium.h>

#include "signer/shared_keys.h"

typedef const BIGNUM *number;

/* clang-format off */
FAILS(BN_CTX_secure_new, BN_CTX *, NULL, (void), ())
FAILS(BN_CTX_get, BIGNUM *, NULL, (BN_CTX *c), (c))
FAILS_LATE(BN_bin2bn, BIGNUM *, NULL, (const uint8_t *p, int n, BIGNUM *r), (p, n, r))
FAILS_LATE(BN_sub, int, 0, (BIGNUM *r, number a, number b), (r, a, b))
FAILS_LATE(BN_nnmod, int, 0, (BIGNUM *r, number a, number b, BN_CTX *c), (r, a, b, c))
FAILS_LATE(BN_mul, int, 0, (BIGNUM *r, number a, number b, BN_CTX *c), (r, a, b, c))
FAILS_LATE(BN_gcd, int, 0, (BIGNUM *r, number a, number b, BN_CTX *c), (r, a, b, c))
FAILS_LATE(BN_div, int, 0, (BIGNUM *q, BIGNUM *r, number a, number b, BN_CTX *c),
    (q, r, a, b, c))
FAILS_LATE(BN_mod_inverse, BIGNUM *, NULL, (BIGNUM *r, number a, number b, BN_CTX *c),
    (r, a, b, c))
FAILS(EC_GROUP_new_by_curve_name, EC_GROUP *, NULL, (int nid), (nid))
FAILS(EC_POINT_new, EC_POINT *, NULL, (const EC_GROUP *g), (g))
FAILS_LATE(EC_POINT_mul, int, 0,
    (const EC_GROUP *g, EC_POINT *r, number n, const EC_POINT *q, number m,
	BN_CTX *c), (g, r, n, q, m, c))
FAILS(OSSL_PARAM_BLD_new, OSSL_PARAM_BLD *, NULL, (void), ())
FAILS_LATE(EVP_PKEY_fromdata_init, int, 0, (EVP_PKEY_CTX *c), (c))
FAILS_LATE(EVP_PKEY_keygen_init, int, 0, (EVP_PKEY_CTX *c), (c))
FAILS_LATE(crypto_sign_ed25519_pk_to_curve25519, int, -1,
    (uint8_t *to, const uint8_t *key), (to, key))
FAILS_LATE(crypto_sign_ed25519_sk_to_curve25519, int, -1,
    (uint8_t *to, const uint8_t *key), (to, key))
FAILS_LATE(crypto_box_keypair, int, -1,
    (uint8_t *key, uint8_t *secret), (key, secret))
FAILS_LATE(crypto_scalarmult_base, int, -1,
    (uint8_t *key, const uint8_t *secret), (key, secret))
FAILS_LATE(crypto_box_seal, int, -1,
    (uint8_t *to, const uint8_t *p, unsigned long long n, const uint8_t *key),
    (to, p, n, key))
FAILS_LATE(crypto_box_seal_open, int, -1,
    (uint8_t *to, const uint8_t *p, unsigned long long n, const uint8_t *key,
	const uint8_t *secret), (to, p, n, key, secret))
FAILS(calloc, void *, NULL, (size_t n, size_t size), (n, size))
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

EVP_PKEY_CTX *__real_EVP_PKEY_CTX_new_from_name(
    OSSL_LIB_CTX *lib, const char *name, const char *query);
EVP_PKEY_CTX *__wrap_EVP_PKEY_CTX_new_from_name(
    OSSL_LIB_CTX *lib, const char *name, const char *query);

/* Ed25519 stands in for ML-DSA, which OpenSSL has only from 3.5 on. */
EVP_PKEY_CTX *__wrap_EVP_PKEY_CTX_new_from_name(
    OSSL_LIB_CTX *lib, const char *name, const char *query)
{
	if (strncmp(name, "ML-DSA", strlen("ML-DSA")) == 0)
		name = "ED25519";
	return call_fails()
		   ? NULL
		   : __real_EVP_PKEY_CTX_new_from_name(lib, name, query);
}

static const uint8_t no_wrap[CA_SEALED_LEN];
static const uint8_t seed[SEED_LEN];
static const struct derivation rsa = {seed, CA_KEY_RSA2048, 0};
static struct rsa_search found;
static struct buf spki;
static struct signer_keys keys;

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

static uint32_t kind;

static bool derives(void)
{
	EVP_PKEY *key;
	enum code rc =
	    derive_key(&key, &(struct derivation){seed, kind, 0}, &err);

	EVP_PKEY_free(key);
	return rc == E_OK;
}

static bool derives_rsa(void)
{
	struct rsa_search almost = {1, {found.past[0], found.past[1]}};
	EVP_PKEY *key;
	enum code rc = derive_rsa(&key, &rsa, &almost, UINT64_MAX, &err);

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
	kind = CA_KEY_P256;
	fails_closed(derives);
	kind = CA_KEY_MLDSA44;
	fails_closed(derives);
	fails_closed(derives_rsa);
	fails_closed(recognizes_rsa);
}

/* 65537 has no inverse for such a prime. */
TEST(a_prime_that_is_one_more_than_a_multiple_of_the_exponent_is_passed_over)
{
	const uint32_t past = 12649806;
	struct rsa_search search = {1, {found.past[0], past}};
	EVP_PKEY *key;

	MUST(derive_rsa(&key, &rsa, &search, UINT64_MAX, &err));
	assert_true(search.past[1] > past);
	EVP_PKEY_free(key);
}

TEST(only_an_rsa_key_whose_primes_lie_behind_their_starts_is_recognized)
{
	struct rsa_search search = found;
	BIGNUM *p = NULL, *q = NULL;
	BN_CTX *ctx = BN_CTX_new();
	FREED struct buf other = {0};
	EVP_PKEY *key;

	buf_add_span(&other, buf_span(&spki));
	other.p[0] ^= 1;
	assert_false(derive_rsa_is(&rsa, buf_span(&other), &search));
	other.p[0] ^= 1;
	MUST(derive_rsa(&key, &rsa, &search, UINT64_MAX, &err));
	HOLDS(EVP_PKEY_get_bn_param(key, "rsa-factor1", &p) &&
	      EVP_PKEY_get_bn_param(key, "rsa-factor2", &q) &&
	      BN_sub_word(q, found.past[1] + 2) && BN_mul(p, p, q, ctx) &&
	      BN_bn2binpad(p, other.p + other.len - 5 - 256, 256) == 256);
	assert_false(derive_rsa_is(&rsa, buf_span(&other), &search));
	BN_free(p);
	BN_free(q);
	BN_CTX_free(ctx);
	EVP_PKEY_free(key);
}

static bool opens_keys(void)
{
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

static bool derives_files_key(void)
{
	uint8_t key[SIGNER_SEAL_LEN];

	return signer_node_files_key(w.dir, key, &err) == E_OK;
}

TEST(keys_are_neither_made_nor_opened_without_guarded_memory)
{
	world_open(&w);
	fails_closed(opens_keys);
	fails_closed(creates_keys);
	fails_closed(derives_files_key);
	world_close(&w);
}

/* Node 1, with an issuer of its own and two shared ones. */
static struct ca_node node = {.id = 1, .has_issuer = true};
static struct ca_issuer issuers[3];
static struct ca_issuer_keys made[3];
static struct ca_view v = {.nodes = &node, .nodes_n = 1, .issuers = issuers};
static struct ca_share share = {.issuer = {1}, .from = 1, .to = 1};

/* Issuer n expires at n * 100 s, and the node's own never does. */
static void add_issuers(void)
{
	static const uint8_t mesh_key[CA_MESH_KEY_LEN];

	memcpy(node.log_key, keys.log_key, CA_LOG_KEY_LEN);
	issuers[0] = (struct ca_issuer){.node = 1,
	    .state = CA_ISSUER_ACTIVE,
	    .not_after_s = UINT32_MAX,
	    .spki = buf_span(&spki)};
	for (uint8_t n = 1; n < 3; n++) {
		v.issuers_n = n;
		MUST(shared_keys_next(
		    &keys, CA_KEY_P256, &v, mesh_key, &made[n], &err));
		issuers[n] = (struct ca_issuer){.key_id = {n},
		    .node = CA_NODE_SHARED,
		    .state = CA_ISSUER_ACTIVE,
		    .not_after_s = n * 100ULL,
		    .spki = ca_issuer_spki(&made[n], 0)};
	}
	v.issuers_n = 3;
}

static bool seals(void)
{
	return shared_keys_seal(&keys, &v, &share, 1, &err) == E_OK;
}

static bool unseals(void)
{
	struct issuer_key *held =
	    shared_keys_find(keys.shared, issuers[1].spki);

	if (held != NULL) {
		issuer_key_free(held);
		*held = (struct issuer_key){0};
	}
	return shared_keys_open(&keys, &v, &share, no_wrap, 1, &err) == E_OK;
}

TEST(a_shared_key_is_sealed_and_opened_without_a_failure_and_until_it_expires)
{
	world_open(&w);
	MUST(keys_open(&keys, w.dir, NULL, &err));
	add_issuers();
	assert_null(shared_keys_find(NULL, issuers[1].spki));
	assert_null(shared_keys_find(keys.shared, SPAN_EMPTY));
	MUST(shared_keys_open(
	    &keys, &v, &(struct ca_share){.issuer = {1}}, no_wrap, 1, &err));
	fails_closed(seals);
	fails_closed(unseals);
	MUST(shared_keys_open(
	    &keys, &v, &(struct ca_share){.issuer = {2}}, no_wrap, 150, &err));
	assert_null(shared_keys_find(keys.shared, issuers[1].spki));
	keys_close(&keys);
	world_close(&w);
}

static bool makes_wrapped(void)
{
	static const uint8_t mesh_key[CA_MESH_KEY_LEN];
	const struct ca_view level_8 = {.level = CA_LEVEL_1_2};

	return shared_keys_next(&keys, CA_KEY_P256, &level_8, mesh_key,
		   &made[1], &err) == E_OK;
}

static bool unwraps(void)
{
	struct ca_share own = {.issuer = {1}, .from = 1};

	memcpy(own.sealed, made[1].wrapping.sealed, CA_SEALED_LEN);
	return shared_keys_open(
		   &keys, &v, &own, made[1].wrapping.kept, 1, &err) == E_OK;
}

TEST(a_wrapped_key_is_neither_made_nor_opened_past_a_failed_call)
{
	world_open(&w);
	MUST(keys_open(&keys, w.dir, NULL, &err));
	add_issuers();
	fails_closed(makes_wrapped);
	issuers[1].spki = ca_issuer_spki(&made[1], 0);
	fails_closed(unwraps);
	keys_close(&keys);
	world_close(&w);
}

static bool locks(void)
{
	static int runs;
	enum code rc = sandbox_lock(4, 5, &err);

	if (runs++ == 0) /* seccomp_init fails */
		assert_non_null(strstr(err.text, "needs Linux 4.14"));
	return rc == E_OK;
}

TEST(a_filter_that_lacks_a_rule_is_not_loaded)
{
	fails_closed(locks);
}
