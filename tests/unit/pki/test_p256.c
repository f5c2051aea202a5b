/* The short way comes to what OpenSSL's own comes to, with a table and without.
 * It is asked by itself: its callers would make up for a wrong "no". */
#include "help.h"

#include <pthread.h>

#include "base/text.h"
#include "nowhere.h"
#include "pki/internal.h"

static EVP_PKEY *key;
static struct buf spki;

void before_all(void)
{
	MUST(pki_key_new(CA_KEY_P256, &key, &err));
	spki_of(&spki, key);
}

void after_all(void)
{
	EVP_PKEY_free(key);
	buf_free(&spki);
}

static bool all_say(bool want, struct span by, const EC_GROUP *table,
    struct span msg, struct span sig)
{
	return pki_verify(by, msg, sig) == want &&
	       p256_holds(by, NULL, msg, sig) == want &&
	       p256_holds(by, table, msg, sig) == want;
}

/* The next word of the line that strtok is at. */
static struct span take_hex(struct buf *out)
{
	const char *word = strtok(NULL, " \n");

	buf_clear(out);
	assert_true(buf_reserve(out, strlen(word)));
	out->len = strlen(word) / 2;
	if (strcmp(word, "-") != 0)
		MUST(hex_decode(out->p, out->len, word, &err));
	return buf_span(out);
}

TEST(wycheproof_agrees)
{
	FREED struct buf by = {0}, msg = {0}, sig = {0};
	FILE *f = fopen("tests/data/wycheproof-p256.txt", "r");
	EC_GROUP *table = NULL;
	static char line[16384];
	int cases = 0;

	assert_non_null(f);
	while (fgets(line, sizeof(line), f) != NULL) {
		const char *what = strtok(line, " ");

		if (strcmp(what, "key") == 0) {
			EC_GROUP_free(table);
			table = p256_table_new(take_hex(&by));
			assert_non_null(table);
		} else if (what[0] != '#') {
			cases++;
			take_hex(&msg);
			if (!all_say(strcmp(what, "valid") == 0, buf_span(&by),
				table, buf_span(&msg), take_hex(&sig)))
				fail_msg("tcId %d is %s", cases, what);
		}
	}
	assert_int_equal(cases, 484);
	EC_GROUP_free(table);
	fclose(f);
	no_leftovers();
}

TEST(one_that_ends_nowhere_does_not_hold)
{
	EC_GROUP *table = p256_table_new(buf_span(&spki));
	FREED struct buf sig = {0};

	nowhere_sign(&sig, key, span_str("message"));
	assert_true(all_say(false, buf_span(&spki), table, span_str("message"),
	    buf_span(&sig)));
	EC_GROUP_free(table);
	no_leftovers();
}

TEST(no_other_key_has_signed_it)
{
	struct span msg = span_str("message");
	FREED struct buf sig = {0}, other = {0};

	MUST(pki_sign(&sig, key, msg, &err));
	buf_add_span(&other, buf_span(&spki));
	for (size_t i = 0; i < other.len; i++) {
		other.p[i] ^= 1;
		assert_null(p256_table_new(buf_span(&other)));
		assert_true(all_say(
		    false, buf_span(&other), NULL, msg, buf_span(&sig)));
		other.p[i] ^= 1;
	}
	assert_null(p256_issuer_table(SPAN_EMPTY));
	no_leftovers();
}

static void *ask_often(void *sig)
{
	struct span by = buf_span(&spki);

	for (int i = 0; i < P256_TABLE_AFTER / 2; i++)
		if (!p256_holds(by, p256_issuer_table(by), span_str("message"),
			buf_span(sig)))
			return sig;
	return NULL;
}

TEST(an_issuer_that_comes_often_gets_a_table)
{
	FREED struct buf sig = {0};
	pthread_t threads[4];
	void *wrong;

	MUST(pki_sign(&sig, key, span_str("message"), &err));
	assert_null(p256_issuer_table(buf_span(&spki)));
	for (size_t i = 0; i < 4; i++)
		assert_int_equal(
		    pthread_create(&threads[i], NULL, ask_often, &sig), 0);
	for (size_t i = 0; i < 4; i++) {
		pthread_join(threads[i], &wrong);
		assert_null(wrong);
	}
	assert_non_null(p256_issuer_table(buf_span(&spki)));
}

/* Keys that differ in their last octet only; none is on the curve. */
TEST(a_table_is_for_no_other_key_however_many_come)
{
	FREED struct buf other = {0};

	for (int i = 0; i < P256_TABLE_AFTER; i++)
		(void)p256_issuer_table(buf_span(&spki));
	buf_add_span(&other, buf_span(&spki));
	for (int i = 1; i < 256; i++) {
		other.p[other.len - 1]++;
		assert_null(p256_issuer_table(buf_span(&other)));
	}
	assert_non_null(p256_issuer_table(buf_span(&spki)));
}

/* For s of each length; signatures have those of nearly 256 bits. */
TEST(an_inverse_is_openssls_or_is_left_to_it)
{
	EC_GROUP *curve = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
	const BIGNUM *n = EC_GROUP_get0_order(curve);
	BIGNUM *s = BN_new(), *ours = BN_new(), *theirs = BN_new();
	BN_CTX *ctx = BN_CTX_new();
	uint8_t bytes[SHA256_LEN] = {0};

	for (int i = 0; i < 250 * 40; i++) {
		sha256_of(bytes, span_of(bytes, sizeof(bytes)));
		BN_bin2bn(bytes, sizeof(bytes), s);
		BN_rshift(s, s, i % 250);
		BN_CTX_start(ctx);
		if (inverse_quickly(ours, s, n, ctx)) {
			assert_non_null(BN_mod_inverse(theirs, s, n, ctx));
			assert_int_equal(BN_cmp(ours, theirs), 0);
		} else if (BN_BITS2 == 64) {
			assert_true(BN_num_bits(s) < 240);
		}
		BN_CTX_end(ctx);
	}
	BN_CTX_free(ctx);
	BN_free(theirs);
	BN_free(ours);
	BN_free(s);
	EC_GROUP_free(curve);
}
