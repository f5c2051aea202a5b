/* Shared issuers' secrets without a signer process: for whom they are sealed,
 * and how many are held. */
#include "one.h"

#include <sodium.h>

#include "signer/shared_keys.h"

#define HELD_MAX 64

struct box_key {
	uint8_t public[crypto_box_PUBLICKEYBYTES];
	uint8_t secret[crypto_box_SECRETKEYBYTES];
};

static const uint8_t secret[SEED_LEN] = {1}, other_secret[SEED_LEN] = {2};
static uint8_t sealed[CA_SEALED_LEN], wrap[CA_WRAP_LEN];
static struct box_key recovery, wrapping, log_key;
static struct ca_node wrapped = {.id = 1}, later = {.id = 2};
static struct ca_custody custody;
static struct ca_issuer issuer;
static struct buf spki;

void before_each(void)
{
	EVP_PKEY *key;

	world_open(&w);
	MUST(derive_key(
	    &key, &(struct derivation){secret, CA_KEY_P256, 0}, &err));
	MUST(pki_key_spki(&spki, key, &err));
	EVP_PKEY_free(key);
	issuer.spki = buf_span(&spki);
	crypto_box_keypair(recovery.public, recovery.secret);
	crypto_box_keypair(wrapping.public, wrapping.secret);
	memcpy(wrapped.log_key, w.log_key[1], CA_LOG_KEY_LEN);
	memcpy(later.log_key, w.log_key[1], CA_LOG_KEY_LEN);
	HOLDS(crypto_sign_ed25519_pk_to_curve25519(
		  log_key.public, w.log_key[1]) == 0);
	crypto_sign_ed25519_sk_to_curve25519(log_key.secret, w.log_secret[1]);
	put_u64be(wrap, wrapped.id);
	memcpy(wrap + 8, wrapping.public, CA_BOX_KEY_LEN);
	custody = (struct ca_custody){.wraps = {wrap, sizeof(wrap)},
	    .recovery = {recovery.public, CA_BOX_KEY_LEN}};
}

void after_each(void)
{
	buf_free(&spki);
	world_close(&w);
}

static enum code seal(const uint8_t *what, const struct ca_node *to)
{
	return signer_seal_secret(sealed, what, &issuer, &custody, to, &err);
}

static void expect_sealed(const uint8_t *what, const struct box_key *to)
{
	uint8_t got[SEED_LEN];

	HOLDS(crypto_box_seal_open(
		  got, sealed, sizeof(sealed), to->public, to->secret) == 0);
	assert_memory_equal(got, what, sizeof(got));
}

TEST(a_secret_goes_to_the_recovery_key_a_wrapping_key_or_else_the_log_key)
{
	const struct {
		const struct ca_node *to;
		const struct box_key *opens;
	} rows[] = {
	    {NULL, &recovery}, {&wrapped, &wrapping}, {&later, &log_key}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		MUST(seal(secret, rows[i].to));
		expect_sealed(secret, rows[i].opens);
	}
}

TEST(a_secret_is_not_sealed_for_a_key_of_low_order)
{
	memset(recovery.public, 0, CA_BOX_KEY_LEN);
	REFUSED(seal(secret, NULL), E_DENIED, "not a valid X25519 key");
}

TEST(a_secret_must_give_the_issuers_key_unless_it_names_one_in_an_hsm)
{
	REFUSED(seal(other_secret, NULL), E_DENIED, "contains another key");
	custody.hsm = true;
	MUST(seal(other_secret, NULL));
	expect_sealed(other_secret, &recovery);
}

TEST(a_signer_that_is_full_opens_another_key_only_after_a_revocation)
{
	static const uint8_t mesh_key[CA_MESH_KEY_LEN];
	static struct ca_issuer_keys made[HELD_MAX + 1];
	static struct ca_issuer all[HELD_MAX + 1];
	static struct signer_keys keys;
	struct ca_view v = {.level = CA_LEVEL_1_2, .issuers = all};
	struct ca_share share = {.from = 1};

	MUST(keys_open(&keys, w.dir, NULL, &err));
	for (uint8_t n = 0; n <= HELD_MAX; n++) {
		MUST(shared_keys_next(
		    &keys, CA_KEY_P256, &v, mesh_key, &made[n], &err));
		all[v.issuers_n++] = (struct ca_issuer){.key_id = {n},
		    .node = CA_NODE_SHARED,
		    .state = CA_ISSUER_ACTIVE,
		    .not_after_s = 100,
		    .spki = ca_issuer_spki(&made[n], 0)};
		share.issuer[0] = n;
		memcpy(share.sealed, made[n].wrapping.sealed, CA_SEALED_LEN);
		REFUSED(shared_keys_open(
			    &keys, &v, &share, made[n].wrapping.kept, 1, &err),
		    E_EXHAUSTED,
		    n < HELD_MAX ? NULL : "holds 64 shared issuers");
	}
	assert_non_null(shared_keys_find(keys.shared, all[0].spki));
	all[0].state = CA_ISSUER_REVOKED;
	MUST(shared_keys_open(
	    &keys, &v, &share, made[HELD_MAX].wrapping.kept, 1, &err));
	assert_null(shared_keys_find(keys.shared, all[0].spki));
	keys_close(&keys);
}
