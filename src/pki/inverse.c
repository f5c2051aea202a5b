/* inverse.c -- 1/s modulo n by Lehmer's form of Euclid's algorithm (Knuth,
 * TAOCP §4.5.2): steps are found on the leading words, and then done on the
 * whole numbers at once.  BN_mod_inverse goes bit by bit, and would be almost
 * half of a verification with a table.
 *
 * Nothing rests on this being right: the result is multiplied with s. */
#include "pki/internal.h"

#define ROUNDS_MAX 24 /* 256 bits take 8 where a word has 64 */

/* (a, b) becomes (aa a - ab b, bb b - ba a). */
struct steps {
	BN_ULONG aa, ab, ba, bb;
};

/* last: the words are the whole numbers.  Else only their first half says what
 * those would do. */
static struct steps steps_of(BN_ULONG a, BN_ULONG b, bool last)
{
	BN_ULONG least = last ? 0 : (BN_ULONG)2 << BN_BITS2 / 2;
	struct steps m = {.aa = 1, .bb = 1};

	while (a > least && b > least)
		if (a >= b) {
			m.aa += a / b * m.ba;
			m.ab += a / b * m.bb;
			a %= b;
		} else {
			m.ba += b / a * m.aa;
			m.bb += b / a * m.ab;
			b %= a;
		}
	return m;
}

static bool take_steps(
    BIGNUM *a, BIGNUM *b, struct steps m, BIGNUM *spare_a, BIGNUM *spare_b)
{
	return BN_copy(spare_a, a) != NULL && BN_copy(spare_b, b) != NULL &&
	       BN_mul_word(a, m.aa) == 1 && BN_mul_word(spare_b, m.ab) == 1 &&
	       BN_mul_word(b, m.bb) == 1 && BN_mul_word(spare_a, m.ba) == 1 &&
	       BN_sub(a, a, spare_b) == 1 && BN_sub(b, b, spare_a) == 1;
}

/* A quotient that was one too large. */
static void keep_positive(BIGNUM *v, BIGNUM *factor)
{
	if (BN_is_negative(v)) {
		BN_set_negative(v, 0);
		BN_set_negative(factor, !BN_is_negative(factor));
	}
}

bool inverse_quickly(BIGNUM *x, const BIGNUM *s, const BIGNUM *n, BN_CTX *ctx)
{
	BIGNUM *a = BN_CTX_get(ctx), *b = BN_CTX_get(ctx), *y = BN_CTX_get(ctx);
	BIGNUM *t = BN_CTX_get(ctx), *u = BN_CTX_get(ctx);
	bool ok = u != NULL && BN_copy(a, n) != NULL && BN_copy(b, s) != NULL &&
		  BN_set_word(x, 0) == 1 && BN_one(y) == 1;

	/* Modulo n, a is x s and b is y s. */
	for (int i = 0; ok && i < ROUNDS_MAX; i++) {
		int bits = BN_num_bits(BN_cmp(a, b) > 0 ? a : b);
		int rest = bits > BN_BITS2 ? bits - BN_BITS2 : 0;
		struct steps m;

		if (BN_is_zero(a) || BN_is_zero(b))
			return BN_nnmod(x, BN_is_zero(a) ? y : x, n, ctx) ==
				   1 &&
			       BN_mod_mul(t, x, s, n, ctx) == 1 && BN_is_one(t);
		ok = BN_rshift(t, a, rest) == 1 && BN_rshift(u, b, rest) == 1;
		m = steps_of(BN_get_word(t), BN_get_word(u), rest == 0);
		ok = ok && take_steps(a, b, m, t, u) &&
		     take_steps(x, y, m, t, u);
		keep_positive(a, x);
		keep_positive(b, y);
	}
	return false;
}
