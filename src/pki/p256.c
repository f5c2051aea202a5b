/* p256.c -- ECDSA on P-256 with SHA-256, verified the short way (SEC 1 §4.1.4):
 * for the two signatures that are checked for each certificate, its request's
 * and its issuer's (docs/adr/0058).
 *
 * The curve's arithmetic is OpenSSL's.  What is saved are its key objects and,
 * where a key comes again and again, two thirds of the multiplication: OpenSSL
 * keeps a table only for a group's generator, so that key is made the generator
 * of a group of its own.  No number here is secret. */
#define OPENSSL_SUPPRESS_DEPRECATED /* EC_GROUP_precompute_mult has no heir */
#include "pki/internal.h"

#include <pthread.h>
#include <string.h>

#include <openssl/ec.h>
#include <openssl/err.h>

#define POINT_LEN 65 /* uncompressed; an SPKI ends with it */
#define ISSUERS_MAX 64

static pthread_once_t made = PTHREAD_ONCE_INIT;
static EC_GROUP *curve; /* only read; NULL: memory was short */

static void make_curve(void)
{
	curve = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
}

static bool can_take(struct span spki)
{
	return spki_is_p256(spki) && pthread_once(&made, make_curve) == 0 &&
	       curve != NULL;
}

static const uint8_t *octets_of(struct span spki)
{
	return spki.p + spki.len - POINT_LEN;
}

/* NULL also for one that is not on the curve. */
static EC_POINT *point_of(struct span spki, BN_CTX *ctx)
{
	EC_POINT *q = EC_POINT_new(curve);

	if (q != NULL &&
	    EC_POINT_oct2point(curve, q, octets_of(spki), POINT_LEN, ctx) == 1)
		return q;
	EC_POINT_free(q);
	return NULL;
}

/* ---- Tables ---- */

EC_GROUP *p256_table_new(struct span spki)
{
	EC_POINT *q = can_take(spki) ? point_of(spki, NULL) : NULL;
	EC_GROUP *table = q == NULL ? NULL : EC_GROUP_dup(curve);

	if (table != NULL &&
	    (EC_GROUP_set_generator(
		 table, q, EC_GROUP_get0_order(curve), BN_value_one()) != 1 ||
		EC_GROUP_precompute_mult(table, NULL) != 1)) {
		EC_GROUP_free(table);
		table = NULL;
	}
	EC_POINT_free(q);
	ERR_clear_error();
	return table;
}

/* Rows are never given up, so a table is used without the lock. */
static pthread_mutex_t issuers_lock = PTHREAD_MUTEX_INITIALIZER;
static struct issuer_row {
	uint8_t point[POINT_LEN];
	uint64_t asked; /* 0: the row is free, and those behind it */
	EC_GROUP *table;
} issuers[ISSUERS_MAX];

static struct issuer_row *row_of(struct span spki)
{
	for (struct issuer_row *r = issuers; r < issuers + ISSUERS_MAX; r++) {
		if (r->asked == 0)
			memcpy(r->point, octets_of(spki), POINT_LEN);
		if (memcmp(r->point, octets_of(spki), POINT_LEN) == 0)
			return r;
	}
	return NULL;
}

const EC_GROUP *p256_issuer_table(struct span spki)
{
	struct issuer_row *row;
	EC_GROUP *table;
	bool due;

	if (!spki_is_p256(spki))
		return NULL;
	pthread_mutex_lock(&issuers_lock);
	row = row_of(spki);
	due = row != NULL && ++row->asked == P256_TABLE_AFTER;
	table = row == NULL ? NULL : row->table;
	pthread_mutex_unlock(&issuers_lock);
	if (!due)
		return table;
	table = p256_table_new(spki);
	pthread_mutex_lock(&issuers_lock);
	row->table = table;
	pthread_mutex_unlock(&issuers_lock);
	return table;
}

/* ---- A signature ---- */

/* NULL also for one that is not from 1 to n - 1. */
static BIGNUM *scalar_of(struct span be, BN_CTX *ctx)
{
	BIGNUM *v = BN_CTX_get(ctx);

	return v != NULL && be.len <= 1 + SHA256_LEN &&
		       BN_bin2bn(be.p, (int)be.len, v) != NULL &&
		       !BN_is_zero(v) &&
		       BN_cmp(v, EC_GROUP_get0_order(curve)) < 0
		   ? v
		   : NULL;
}

/* x of u1 G + u2 Q; false also where that is the point at infinity. */
static bool x_of_sum(BIGNUM *x, const BIGNUM *u1, const BIGNUM *u2,
    struct span spki, const EC_GROUP *table, BN_CTX *ctx)
{
	EC_POINT *sum = EC_POINT_new(curve);
	EC_POINT *q = table == NULL ? point_of(spki, ctx) : EC_POINT_new(curve);
	bool ok = sum != NULL && q != NULL;

	if (table == NULL)
		ok = ok && EC_POINT_mul(curve, sum, u1, q, u2, ctx) == 1;
	else
		ok = ok && EC_POINT_mul(curve, sum, u1, NULL, NULL, ctx) == 1 &&
		     EC_POINT_mul(table, q, u2, NULL, NULL, ctx) == 1 &&
		     EC_POINT_add(curve, sum, sum, q, ctx) == 1;
	ok = ok &&
	     EC_POINT_get_affine_coordinates(curve, sum, x, NULL, ctx) == 1;
	EC_POINT_free(q);
	EC_POINT_free(sum);
	return ok;
}

static bool equation_holds(struct span spki, const EC_GROUP *table,
    const uint8_t hash[SHA256_LEN], const struct ecdsa_numbers *sig,
    BN_CTX *ctx)
{
	const BIGNUM *n = EC_GROUP_get0_order(curve);
	BIGNUM *r = scalar_of(sig->r, ctx), *s = scalar_of(sig->s, ctx);
	BIGNUM *w = BN_CTX_get(ctx), *u1 = BN_CTX_get(ctx);
	BIGNUM *u2 = BN_CTX_get(ctx), *x = BN_CTX_get(ctx);

	/* After one BN_CTX_get that failed all do. */
	return r != NULL && s != NULL && x != NULL &&
	       (inverse_quickly(w, s, n, ctx) ||
		   BN_mod_inverse(w, s, n, ctx) != NULL) &&
	       BN_bin2bn(hash, SHA256_LEN, u1) != NULL &&
	       BN_mod_mul(u1, u1, w, n, ctx) == 1 &&
	       BN_mod_mul(u2, r, w, n, ctx) == 1 &&
	       x_of_sum(x, u1, u2, spki, table, ctx) &&
	       BN_nnmod(x, x, n, ctx) == 1 && BN_cmp(x, r) == 0;
}

bool p256_holds(
    struct span spki, const EC_GROUP *table, struct span msg, struct span sig)
{
	struct ecdsa_numbers numbers;
	uint8_t hash[SHA256_LEN];
	BN_CTX *ctx;
	bool holds;

	if (!can_take(spki) || !ecdsa_split(sig, &numbers) ||
	    (ctx = BN_CTX_new()) == NULL)
		return false;
	sha256_of(hash, msg);
	BN_CTX_start(ctx);
	holds = equation_holds(spki, table, hash, &numbers, ctx);
	BN_CTX_end(ctx);
	BN_CTX_free(ctx);
	if (!holds)
		ERR_clear_error();
	return holds;
}
