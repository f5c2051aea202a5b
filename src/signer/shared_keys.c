#include "signer/shared_keys.h"

#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "ca/apply/custody.h"
#include "ca/apply/shared.h"
#include "pki/issuer_keys.h"

#define HELD_MAX 64 /* issuers that are neither revoked nor expired */

_Static_assert(CA_SEALED_LEN == crypto_box_SEALBYTES + SEED_LEN, "a box");

/* In guarded memory, which cannot be had once seccomp is on. */
struct secrets {
	uint8_t seed[SEED_LEN];
	uint8_t held[HELD_MAX][SEED_LEN];
	uint8_t scratch[SEED_LEN];
	uint8_t box_key[crypto_box_SECRETKEYBYTES];
	uint8_t wrap_key[crypto_box_SECRETKEYBYTES];
};

struct shared_keys {
	struct secrets *secrets;
	struct issuer_key held[HELD_MAX]; /* key NULL: the place is free */
};

struct shared_keys *shared_keys_new(const uint8_t seed[SEED_LEN])
{
	struct shared_keys *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return NULL;
	s->secrets = sodium_malloc(sizeof(*s->secrets));
	if (s->secrets == NULL) {
		free(s);
		return NULL;
	}
	memcpy(s->secrets->seed, seed, SEED_LEN);
	return s;
}

void shared_keys_free(struct shared_keys *s)
{
	if (s == NULL)
		return;
	for (size_t i = 0; i < HELD_MAX; i++)
		issuer_key_free(&s->held[i]);
	sodium_free(s->secrets);
	free(s);
}

struct issuer_key *shared_keys_find(struct shared_keys *s, struct span spki)
{
	for (size_t i = 0; s != NULL && i < HELD_MAX; i++)
		if (s->held[i].key != NULL &&
		    span_eq(buf_span(&s->held[i].spki), spki))
			return &s->held[i];
	return NULL;
}

/* ---- From a secret to its key ---- */

static const struct ca_issuer *issuer_with(
    const struct ca_view *v, const struct issuer_key *key)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (span_eq(v->issuers[i].spki, buf_span(&key->spki)))
			return &v->issuers[i];
	return NULL;
}

/* *out is for issuer_key_free, also after an error. */
static enum code key_of(const uint8_t secret[SEED_LEN], uint32_t kind,
    struct issuer_key *out, struct err *e)
{
	const struct derivation d = {.seed = secret, .kind = kind};
	enum code rc;

	*out = (struct issuer_key){0};
	if (kind != CA_KEY_P256 && kind != CA_KEY_P384)
		return err_set(
		    e, E_INVAL, "a shared issuer's key must be p256 or p384");
	rc = derive_key(&out->key, &d, e);
	return rc == E_OK ? pki_key_spki(&out->spki, out->key, e) : rc;
}

/* The key that the secret in scratch names.  place: of *out among the held
 * keys, or HELD_MAX for a new key. */
static enum code key_in_hsm(
    struct signer_keys *k, size_t place, struct issuer_key *out, struct err *e)
{
	struct far_question q = {.number = (uint8_t)(ISSUER_KEYS + place),
	    .shared = true,
	    .make = place == HELD_MAX};
	enum code rc;

	if (k->token.fd == 0)
		return err_set(e, E_CONFLICT,
		    "the shared issuer's key needs an HSM, and this node has "
		    "none; choose others with quorate issuer share --holders");
	memcpy(q.id, k->shared->secrets->scratch, sizeof(q.id));
	rc = token_key(&k->token, &q, out, e);
	return rc == E_OK ? pki_key_spki(&out->spki, out->key, e) : rc;
}

/* This signer's own secret of that kind and number, into scratch. */
static void own_secret(struct shared_keys *s, uint32_t kind, size_t number)
{
	uint8_t info[12];

	put_u32be(info, kind);
	put_u64be(info + 4, number);
	crypto_auth_hmacsha256(
	    s->secrets->scratch, info, sizeof(info), s->secrets->seed);
}

/* Numbers are used in order, so the first unused key ends a search.  *out: the
 * key of `wanted`, or that one; its secret is in scratch. */
static enum code search_own(struct shared_keys *s, uint32_t kind,
    const struct ca_view *v, const struct ca_issuer *wanted,
    struct issuer_key *out, struct err *e)
{
	for (size_t number = 0;; number++) {
		const struct ca_issuer *is;
		enum code rc;

		own_secret(s, kind, number);
		if ((rc = key_of(s->secrets->scratch, kind, out, e)) != E_OK)
			return rc;
		is = issuer_with(v, out);
		if (is == NULL || is == wanted)
			return E_OK;
		issuer_key_free(out);
	}
}

static bool seal_for_log_key(uint8_t sealed[CA_SEALED_LEN],
    const uint8_t secret[SEED_LEN], const uint8_t log_key[CA_LOG_KEY_LEN])
{
	uint8_t to[crypto_box_PUBLICKEYBYTES];

	return crypto_sign_ed25519_pk_to_curve25519(to, log_key) == 0 &&
	       crypto_box_seal(sealed, secret, SEED_LEN, to) == 0;
}

static enum code make_random(struct signer_keys *k, uint32_t kind,
    struct ca_wrapping *w, struct issuer_key *out, struct err *e)
{
	struct secrets *s = k->shared->secrets;

	randombytes_buf(s->scratch, SEED_LEN);
	if (crypto_box_keypair(w->key, s->wrap_key) != 0 ||
	    crypto_box_seal(w->sealed, s->scratch, SEED_LEN, w->key) != 0 ||
	    !seal_for_log_key(w->kept, s->wrap_key, k->log_key))
		return err_set(e, E_INTERNAL, "cannot make a wrapping key");
	return kind == (CA_KEY_P256 | CA_KEY_IN_HSM)
		   ? key_in_hsm(k, HELD_MAX, out, e)
		   : key_of(s->scratch, kind, out, e);
}

enum code shared_keys_next(struct signer_keys *k, uint32_t kind,
    const struct ca_view *v, const uint8_t mesh_key[CA_MESH_KEY_LEN],
    struct ca_issuer_keys *out, struct err *e)
{
	uint8_t text[ISSUER_PROOF_LEN];
	struct issuer_key next = {0};
	enum code rc;

	*out = (struct ca_issuer_keys){.wrapped = v->level >= CA_LEVEL_1_2};
	rc = out->wrapped ? make_random(k, kind, &out->wrapping, &next, e)
			  : search_own(k->shared, kind, v, NULL, &next, e);
	issuer_proof_text(text, mesh_key);
	if (rc == E_OK) {
		rc = keys_offer(
		    &next, next.key, span_of(text, sizeof(text)), out, e);
		next.key = NULL;
	}
	issuer_key_free(&next);
	return rc;
}

/* ---- Opening ---- */

static enum code find_shared(const struct ca_view *v, const struct ca_share *s,
    uint64_t now_s, const struct ca_issuer **out, struct err *e)
{
	*out = ca_view_issuer(v, s->issuer);
	if (*out != NULL && ca_is_shared(*out) && ca_crl_goes_on(*out, now_s))
		return E_OK;
	(void)err_set(
	    e, E_DENIED, "that is not a shared issuer that is in force");
	return E_DENIED;
}

static bool open_box(uint8_t out[SEED_LEN], const uint8_t sealed[CA_SEALED_LEN],
    const uint8_t key[crypto_box_SECRETKEYBYTES])
{
	uint8_t own[crypto_box_PUBLICKEYBYTES];

	return crypto_scalarmult_base(own, key) == 0 &&
	       crypto_box_seal_open(out, sealed, CA_SEALED_LEN, own, key) == 0;
}

/* Into scratch, with the log key or the wrapping key. */
static bool unseal(struct signer_keys *k, const struct ca_share *share,
    const uint8_t kept[CA_SEALED_LEN])
{
	struct secrets *s = k->shared->secrets;

	if (crypto_sign_ed25519_sk_to_curve25519(s->box_key, k->log_secret) !=
	    0)
		return false;
	if (sodium_is_zero(kept, CA_SEALED_LEN))
		return open_box(s->scratch, share->sealed, s->box_key);
	return open_box(s->wrap_key, kept, s->box_key) &&
	       open_box(s->scratch, share->sealed, s->wrap_key);
}

static void forget(struct issuer_key *key)
{
	issuer_key_free(key);
	*key = (struct issuer_key){0};
}

static enum code free_place(struct shared_keys *s, const struct ca_view *v,
    uint64_t now_s, size_t *place, struct err *e)
{
	for (size_t i = 0; i < HELD_MAX; i++) {
		const struct ca_issuer *is = issuer_with(v, &s->held[i]);

		if (is != NULL && ca_crl_goes_on(is, now_s))
			continue;
		forget(&s->held[i]);
		*place = i;
		return E_OK;
	}
	return err_set(e, E_EXHAUSTED,
	    "the signer holds %d shared issuers: revoke one that is unused",
	    HELD_MAX);
}

enum code shared_keys_open(struct signer_keys *k, const struct ca_view *v,
    const struct ca_share *s, const uint8_t kept[CA_SEALED_LEN], uint64_t now_s,
    struct err *e)
{
	struct secrets *secrets = k->shared->secrets;
	const struct ca_issuer *is;
	struct issuer_key *key;
	size_t place = 0;
	enum code rc = find_shared(v, s, now_s, &is, e);

	if (rc != E_OK || shared_keys_find(k->shared, is->spki) != NULL ||
	    (rc = free_place(k->shared, v, now_s, &place, e)) != E_OK)
		return rc;
	key = &k->shared->held[place];
	if (s->from == 0)
		rc =
		    search_own(k->shared, ca_key_kind(is->spki), v, is, key, e);
	else if (unseal(k, s, kept))
		rc = ca_custody_of(v, is)->hsm
			 ? key_in_hsm(k, place, key, e)
			 : key_of(
			       secrets->scratch, ca_key_kind(is->spki), key, e);
	if (rc == E_OK && span_eq(buf_span(&key->spki), is->spki))
		memcpy(secrets->held[place], secrets->scratch, SEED_LEN);
	else if (rc == E_OK && s->from == 0)
		rc = err_set(e, E_NOTFOUND, "another signer made that key");
	else if (rc == E_OK)
		rc = err_set(e, E_DENIED,
		    "the copy from node %llu does not contain the shared "
		    "issuer's key for this signer",
		    (unsigned long long)s->from);
	if (rc != E_OK)
		forget(key);
	return rc;
}

/* ---- Sealing ---- */

/* n NULL: for the recovery key. */
static enum code seal(uint8_t sealed[CA_SEALED_LEN],
    const uint8_t secret[SEED_LEN], const struct ca_custody *c,
    const struct ca_node *n, struct err *e)
{
	const uint8_t *to =
	    n == NULL ? c->recovery.p : ca_custody_wrap(c, n->id);

	if (n != NULL && to == NULL)
		return seal_for_log_key(sealed, secret, n->log_key)
			   ? E_OK
			   : err_set(e, E_DENIED,
				 "the log key of node %llu is not a valid "
				 "Ed25519 key",
				 (unsigned long long)n->id);
	return crypto_box_seal(sealed, secret, SEED_LEN, to) == 0
		   ? E_OK
		   : err_set(e, E_DENIED,
			 "a wrapping or recovery key is not a valid X25519 "
			 "key");
}

enum code signer_seal_secret(uint8_t sealed[CA_SEALED_LEN],
    const uint8_t *secret, const struct ca_issuer *is,
    const struct ca_custody *c, const struct ca_node *n, struct err *e)
{
	struct issuer_key key;
	enum code rc = key_of(secret, ca_key_kind(is->spki), &key, e);

	if (rc == E_OK && !c->hsm && !span_eq(buf_span(&key.spki), is->spki))
		rc = err_set(e, E_DENIED, "the copy contains another key");
	issuer_key_free(&key);
	return rc == E_OK ? seal(sealed, secret, c, n, e) : rc;
}

enum code shared_keys_seal(struct signer_keys *k, const struct ca_view *v,
    struct ca_share *s, uint64_t now_s, struct err *e)
{
	uint8_t text[CA_SHARE_TEXT_LEN];
	const struct issuer_key *key;
	const struct ca_issuer *is;
	enum code rc = find_shared(v, s, now_s, &is, e);

	if (rc != E_OK)
		return rc;
	if ((key = shared_keys_find(k->shared, is->spki)) == NULL)
		return err_set(e, E_NOTFOUND,
		    "this signer does not have the shared issuer's key");
	if (!ca_share_allowed(v, is, s->to, now_s))
		return err_set(e, E_DENIED,
		    "node %llu is not a member with an active issuer of its "
		    "own, or not among the key's holders",
		    (unsigned long long)s->to);
	rc = seal(s->sealed, k->shared->secrets->held[key - k->shared->held],
	    ca_custody_of(v, is), ca_view_node(v, s->to), e);
	if (rc != E_OK)
		return rc;
	ca_share_text(text, s);
	crypto_sign_detached(s->sig, NULL, text, sizeof(text), k->log_secret);
	return E_OK;
}
