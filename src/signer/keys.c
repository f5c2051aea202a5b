/* keys.c -- keys.sealed: made once, opened by the signer process.
 *
 * A signer may write no file once it runs, and its issuers change every year:
 * so their keys follow from one seed.  From level 7 on, RSA keys do not: those
 * are generated, and sealed under a key that follows from it (rsa_store.h).
 *
 * Format: "QSIGNER4", 24 bytes of nonce, then XChaCha20-Poly1305 of that seed
 * (32 bytes), the Ed25519 seed of the log key (32) and the anchor, SHA-256 of
 * the trust domain's name and of the root certificate, with the first eight
 * bytes as associated data.
 *
 * An heir's (ADR 108) is "QSIGNER5".  Its first seed is the lost node's.  After
 * the anchor come its own seed, for the keys that are no issuer's, and the owner
 * of the lost node's keys in an HSM (8). */
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "base/clock.h"
#include "base/fs.h"
#include "ca/model/words.h"
#include "pki/issuer_keys.h"
#include "signer/key_copy.h"
#include "signer/rsa_store.h"
#include "signer/seal_key.h"
#include "signer/shared_keys.h"

#define MAGIC_LEN 8
#define NONCE_LEN crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define TAG_LEN crypto_aead_xchacha20poly1305_ietf_ABYTES
#define SEAL_KEY_LEN crypto_aead_xchacha20poly1305_ietf_KEYBYTES
/* The node loop waits while keys are made: so long, and for one prime. */
#define MAKING_MS 50

static const uint8_t magic[MAGIC_LEN] = {
    'Q', 'S', 'I', 'G', 'N', 'E', 'R', '4'};

struct secrets {
	uint8_t issuer_seed[SEED_LEN], log_seed[SEED_LEN];
	struct signer_anchor anchor;
	uint8_t own_seed[SEED_LEN]; /* but for an heir, issuer_seed again */
	uint8_t hsm_owner[HSM_OWNER_LEN]; /* only an heir's */
};
#define HEIR_VERSION '5'
#define ADDED_LEN (MAGIC_LEN + NONCE_LEN + TAG_LEN)
#define SEALED_MAX (ADDED_LEN + sizeof(struct secrets))

_Static_assert(KEY_COPY_SEED_LEN == SEED_LEN &&
		   KEY_COPY_FILE_MAX == RSA_FILE_MAX &&
		   KEY_COPY_FILES_MAX == RSA_STORE_MAX,
    "a copy has room for all keys");

static bool is_heirs(const struct secrets *s)
{
	return sodium_memcmp(s->issuer_seed, s->own_seed, SEED_LEN) != 0;
}

static size_t plain_len(bool is_heir)
{
	return is_heir ? sizeof(struct secrets)
		       : offsetof(struct secrets, own_seed);
}

/* ---- The blob ---- */

static struct span secrets_seal(uint8_t out[SEALED_MAX], const struct secrets *s,
    const uint8_t key[SEAL_KEY_LEN])
{
	bool is_heir = is_heirs(s);

	memcpy(out, magic, MAGIC_LEN);
	if (is_heir)
		out[MAGIC_LEN - 1] = HEIR_VERSION;
	random_bytes(out + MAGIC_LEN, NONCE_LEN);
	crypto_aead_xchacha20poly1305_ietf_encrypt(out + MAGIC_LEN + NONCE_LEN,
	    NULL, (const uint8_t *)s, plain_len(is_heir), out, MAGIC_LEN, NULL,
	    out + MAGIC_LEN, key);
	return span_of(out, ADDED_LEN + plain_len(is_heir));
}

static enum code secrets_unseal(struct secrets *s, struct span sealed,
    const uint8_t key[SEAL_KEY_LEN], struct err *e)
{
	const uint8_t *p = sealed.p;
	bool is_heir = sealed.len == SEALED_MAX && p[MAGIC_LEN - 1] == HEIR_VERSION;

	if (sealed.len != ADDED_LEN + plain_len(is_heir) ||
	    memcmp(p, magic, MAGIC_LEN - is_heir) != 0)
		return err_set(
		    e, E_CORRUPT, "it does not hold a signer's keys");
	if (crypto_aead_xchacha20poly1305_ietf_decrypt((uint8_t *)s, NULL, NULL,
		p + MAGIC_LEN + NONCE_LEN, plain_len(is_heir) + TAG_LEN, p, MAGIC_LEN,
		p + MAGIC_LEN, key) != 0)
		return err_set(e, E_CORRUPT,
		    "it was altered, or encrypted with another seal key");
	if (!is_heir)
		memcpy(s->own_seed, s->issuer_seed, SEED_LEN);
	return E_OK;
}

static enum code secrets_open(struct secrets *s, const char *dir,
    const uint8_t key[SEAL_KEY_LEN], struct err *e)
{
	char path[PATH_MAX];
	struct buf sealed = {0};
	enum code rc = fs_join(path, sizeof(path), dir, SIGNER_KEYS, e);

	if (rc == E_OK)
		rc = fs_read(path, SEALED_MAX, &sealed, e);
	if (rc == E_OK) {
		rc = secrets_unseal(s, buf_span(&sealed), key, e);
		if (rc != E_OK)
			rc = err_wrap(e, rc, "%s", path);
	}
	buf_free(&sealed);
	return rc;
}

static enum code secrets_read(struct secrets *s, const char *dir, struct err *e)
{
	uint8_t *key = sodium_malloc(SEAL_KEY_LEN);
	enum code rc;

	if (key == NULL)
		return err_nomem(e);
	if ((rc = seal_key_read(key, dir, e)) == E_OK)
		rc = secrets_open(s, dir, key, e);
	sodium_free(key);
	return rc;
}

static enum code secrets_write(const struct secrets *s, const char *dir,
    const uint8_t key[SEAL_KEY_LEN], struct err *e)
{
	uint8_t sealed[SEALED_MAX];
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), dir, SIGNER_KEYS, e);

	return rc == E_OK ? fs_write(path, secrets_seal(sealed, s, key), 0600, e)
			  : rc;
}

enum code keys_reseal(const char *dir, const uint8_t from[SIGNER_SEAL_LEN],
    const uint8_t *to, struct err *e)
{
	struct secrets s;
	enum code rc = secrets_open(&s, dir, from, e);

	if (rc == E_OK && to != NULL)
		rc = secrets_write(&s, dir, to, e);
	sodium_memzero(&s, sizeof(s));
	return rc;
}

enum code signer_check_version(const char *dir, struct err *e)
{
	const size_t last = MAGIC_LEN - 1;
	uint8_t has[MAGIC_LEN] = {0};
	char path[PATH_MAX];
	int fd = fs_join(path, sizeof(path), dir, SIGNER_KEYS, NULL) == E_OK
		     ? open(path, O_RDONLY | O_CLOEXEC)
		     : -1;
	bool old;

	if (fd < 0)
		return E_OK;
	old = read(fd, has, sizeof(has)) == MAGIC_LEN &&
	      memcmp(has, magic, last) == 0 && has[last] >= '1' &&
	      has[last] < magic[last];
	close(fd);
	if (!old)
		return E_OK;
	return err_set(e, E_UNSUPPORTED,
	    "quorate 0.x made %s, and " QUORATE_VERSION
	    " cannot use it; nothing was changed: run the version that made "
	    "it, and see \"From 0.x\" in CHANGELOG.md",
	    path);
}

/* ---- The issuer keys ---- */

static void seed_for(
    uint8_t out[SEED_LEN], const uint8_t seed[SEED_LEN], const char *what)
{
	crypto_auth_hmacsha256(out, (const uint8_t *)what, strlen(what), seed);
}

enum code signer_keys_inherit(const char *dir, struct span copy, struct err *e)
{
	uint8_t key[SEAL_KEY_LEN], file_key[RSA_FILE_KEY_LEN];
	struct span files = SPAN_EMPTY, file;
	struct key_source source = {0};
	struct secrets s = {0};
	enum code rc = key_copy_read(&source, copy, e);

	if (rc == E_OK)
		rc = seal_key_read(key, dir, e);
	if (rc == E_OK && (rc = secrets_open(&s, dir, key, e)) == E_OK)
		rc = key_copy_open(s.issuer_seed, &files, copy, key, e);
	memcpy(s.hsm_owner, source.hsm_owner, HSM_OWNER_LEN);
	seed_for(file_key, s.issuer_seed, "key files");
	while (rc == E_OK && key_copy_next_file(&files, &file))
		rc = rsa_store_put(dir, file, file_key, e);
	if (rc == E_OK)
		rc = secrets_write(&s, dir, key, e);
	sodium_memzero(&s, sizeof(s));
	sodium_memzero(key, sizeof(key));
	sodium_memzero(file_key, sizeof(file_key));
	return rc;
}

enum code signer_node_files_key(
    const char *dir, uint8_t key[SIGNER_SEAL_LEN], struct err *e)
{
	struct secrets s;
	enum code rc;

	if (sodium_init() < 0)
		return err_set(e, E_INTERNAL, "cannot initialize libsodium");
	if ((rc = secrets_read(&s, dir, e)) == E_OK)
		seed_for(key, s.own_seed, "node files");
	sodium_memzero(&s, sizeof(s));
	return rc;
}

static enum code issuers_of_seed(
    struct signer_keys *k, const struct secrets *s, struct err *e)
{
	k->seeds = sodium_allocarray(CA_KEY_KINDS, SEED_LEN);
	k->file_key = sodium_malloc(RSA_FILE_KEY_LEN);
	if (k->seeds == NULL || k->file_key == NULL)
		return err_nomem(e);
	seed_for(k->file_key, s->issuer_seed, "key files");
	for (size_t i = 0; i < CA_KEY_KINDS; i++)
		seed_for(k->seeds[i], s->issuer_seed, key_words[i]);
	return E_OK;
}

/* d: the first key of that kind. */
static enum code first_of(const struct signer_keys *k, uint32_t kind,
    struct derivation *d, struct err *e)
{
	enum code rc = pki_kind_check(kind, e);

	*d = (struct derivation){.kind = kind};
	if (rc != E_OK)
		return rc;
	if (k->seeds != NULL)
		d->seed = k->seeds[ffs((int)kind) - 1];
	else if (kind != CA_KEY_P256)
		return err_set(e, E_INVAL,
		    "this node's issuer keys are in an HSM, where only p256 is "
		    "supported");
	return E_OK;
}

static struct issuer_key *key_at(
    struct signer_keys *k, const struct derivation *d)
{
	return &k->issuers[ffs((int)d->kind) - 1][d->number];
}

static bool is_rsa(const struct derivation *d)
{
	return ca_key_algorithm(d->kind)->family == CA_FAMILY_RSA;
}

/* The caller's to free.  Not all would fit into the secure heap. */
static enum code key_make(EVP_PKEY **out, struct issuer_key *is,
    const struct derivation *d, uint64_t until_ms, struct err *e)
{
	if (is->key != NULL && EVP_PKEY_up_ref(is->key) == 1) {
		*out = is->key;
		return E_OK;
	}
	return is_rsa(d) ? derive_rsa(out, d, &is->search, until_ms, e)
			 : derive_key(out, d, e);
}

/* It has its spki after this.  E_TIMEOUT: as derive_rsa. */
static enum code key_name(struct issuer_key *is, const struct derivation *d,
    uint64_t until_ms, struct err *e)
{
	EVP_PKEY *key = NULL;
	enum code rc = E_OK;

	if (is->spki.len == 0 &&
	    (rc = key_make(&key, is, d, until_ms, e)) == E_OK)
		rc = pki_key_spki(&is->spki, key, e);
	if (rc != E_OK)
		buf_free(&is->spki);
	EVP_PKEY_free(key);
	return rc;
}

/* Was it destroyed in the HSM? */
static bool is_missing(const struct issuer_key *is, const struct derivation *d)
{
	return d->seed == NULL && is->key == NULL;
}

/* E_NOTFOUND: it is another one. */
static enum code key_is(struct issuer_key *is, const struct derivation *d,
    struct span spki, struct err *e)
{
	enum code rc;

	if (is_missing(is, d))
		return E_NOTFOUND;
	if (is->spki.len == 0 && is_rsa(d) &&
	    !derive_rsa_is(d, spki, &is->search))
		return E_NOTFOUND;
	rc = key_name(is, d, 0, e);
	return rc == E_OK && !span_eq(buf_span(&is->spki), spki) ? E_NOTFOUND
								 : rc;
}

/* d: the first key of that kind, and then the one that was found. */
static enum code find_derived(struct signer_keys *k, struct span spki,
    struct derivation *d, struct err *e)
{
	for (; d->number < ISSUER_KEYS; d->number++) {
		enum code rc = key_is(key_at(k, d), d, spki, e);

		if (rc != E_NOTFOUND)
			return rc;
	}
	return E_NOTFOUND;
}

enum code keys_find(struct signer_keys *k, struct span spki,
    struct issuer_key **out, struct err *e)
{
	struct issuer_key *is = rsa_store_find(k->stored, spki);
	struct derivation d;
	enum code rc = E_OK;

	if (is == NULL)
		is = shared_keys_find(k->shared, spki);
	if (is != NULL) {
		if (is->key == NULL)
			rc = rsa_store_unseal(&is->key, k->stored, is, e);
	} else {
		if (first_of(k, ca_key_kind(spki), &d, NULL) != E_OK)
			return E_NOTFOUND;
		if ((rc = token_list(k, e)) != E_OK ||
		    (rc = find_derived(k, spki, &d, e)) != E_OK)
			return rc;
		is = key_at(k, &d);
		if (is->key == NULL)
			rc = key_make(&is->key, is, &d, 0, e);
	}
	if (rc == E_OK && is->signing == NULL)
		is->signing = pki_signing_new(is->key);
	*out = is;
	return rc;
}

enum code keys_check_file(
    struct signer_keys *k, struct span spki, struct err *e)
{
	struct derivation d;

	if (k->stored == NULL || rsa_store_find(k->stored, spki) != NULL ||
	    first_of(k, ca_key_kind(spki), &d, NULL) != E_OK || !is_rsa(&d) ||
	    find_derived(k, spki, &d, NULL) != E_NOTFOUND)
		return E_OK;
	return rsa_store_lacks(k->stored, spki, e);
}

/* ---- Making them ---- */

static enum code log_key_of(const uint8_t seed[SEED_LEN],
    uint8_t log_key[CA_LOG_KEY_LEN], uint8_t **secret, struct err *e)
{
	*secret = sodium_malloc(crypto_sign_SECRETKEYBYTES);
	if (*secret == NULL)
		return err_nomem(e);
	crypto_sign_seed_keypair(log_key, *secret, seed);
	return E_OK;
}

enum code signer_keys_create(const char *dir,
    const struct signer_anchor *anchor, uint8_t log_key[CA_LOG_KEY_LEN],
    struct err *e)
{
	uint8_t sealed[SEALED_MAX], *key, *log_secret = NULL;
	char path[PATH_MAX];
	struct secrets *s;
	enum code rc;

	if (sodium_init() < 0)
		return err_set(e, E_INTERNAL, "cannot initialize libsodium");
	s = sodium_malloc(sizeof(*s));
	key = sodium_malloc(SEAL_KEY_LEN);
	if (s == NULL || key == NULL) {
		rc = err_nomem(e);
		goto out;
	}
	random_bytes(s->issuer_seed, SEED_LEN);
	memcpy(s->own_seed, s->issuer_seed, SEED_LEN);
	random_bytes(s->log_seed, SEED_LEN);
	s->anchor = *anchor;
	rc = log_key_of(s->log_seed, log_key, &log_secret, e);
	if (rc == E_OK)
		rc = fs_join(path, sizeof(path), dir, SIGNER_KEYS, e);
	if (rc == E_OK)
		rc = fs_mkdirs(dir, 0700, e);
	if (rc == E_OK)
		rc = seal_key_first(key, dir, e);
	if (rc == E_OK)
		rc = fs_create(path, secrets_seal(sealed, s, key), 0600, e);
out:
	sodium_free(log_secret);
	sodium_free(key);
	sodium_free(s);
	return rc;
}

/* ---- Opening them ---- */

static enum code responder_of_seed(
    struct issuer_key *out, const struct secrets *s, struct err *e)
{
	uint8_t seed[SEED_LEN];
	enum code rc;

	seed_for(seed, s->own_seed, "responder");
	rc = derive_key(
	    &out->key, &(struct derivation){seed, CA_KEY_P256, 0}, e);
	sodium_memzero(seed, sizeof(seed));
	return rc == E_OK ? pki_key_spki(&out->spki, out->key, e) : rc;
}

static enum code shared_of_seed(
    struct signer_keys *k, const struct secrets *s, struct err *e)
{
	uint8_t seed[SEED_LEN];

	seed_for(seed, s->own_seed, "shared issuers");
	k->shared = shared_keys_new(seed);
	sodium_memzero(seed, sizeof(seed));
	return k->shared != NULL ? E_OK : err_nomem(e);
}

static enum code keys_load(struct signer_keys *k, const struct secrets *s,
    const char *token, struct err *e)
{
	enum code rc = is_token(token) ? token_open(&k->token, token, e)
				       : issuers_of_seed(k, s, e);

	if (rc == E_OK)
		rc = responder_of_seed(&k->responder, s, e);
	if (rc == E_OK)
		rc = shared_of_seed(k, s, e);
	if (rc == E_OK)
		rc = log_key_of(s->log_seed, k->log_key, &k->log_secret, e);
	if (rc != E_OK)
		return rc;
	k->anchor = s->anchor;
	memcpy(k->hsm_owner, is_heirs(s) ? s->hsm_owner : k->log_key, HSM_OWNER_LEN);
	if (sodium_mprotect_readonly(k->log_secret) != 0)
		return err_set(e, E_INTERNAL, "cannot guard the log key");
	return E_OK;
}

enum code keys_open(
    struct signer_keys *k, const char *dir, const char *token, struct err *e)
{
	struct secrets *s;
	uint8_t *key;
	enum code rc;

	*k = (struct signer_keys){0};
	if (sodium_init() < 0)
		return err_set(e, E_INTERNAL, "cannot initialize libsodium");
	s = sodium_malloc(sizeof(*s));
	key = sodium_malloc(SEAL_KEY_LEN);
	if (s == NULL || key == NULL)
		rc = err_nomem(e);
	else if ((rc = seal_key_read(key, dir, e)) == E_OK &&
		 (rc = secrets_open(s, dir, key, e)) == E_OK)
		rc = keys_load(k, s, token, e);
	k->has_copy = rc == E_OK && !seal_key_is_on_volume(dir);
	if (k->has_copy)
		key_copy_begin(k->copy_head, s->issuer_seed, is_token(token), k->hsm_owner, key);
	sodium_free(key);
	sodium_free(s);
	if (rc != E_OK)
		keys_close(k);
	return rc;
}

enum code keys_open_stored(
    struct signer_keys *k, const char *dir, int keygen_fd, struct err *e)
{
	return rsa_store_open(&k->stored, dir, k->file_key, keygen_fd, e);
}

void issuer_key_free(struct issuer_key *is)
{
	EVP_PKEY_CTX_free(is->signing);
	EVP_PKEY_free(is->key);
	buf_free(&is->spki);
}

void keys_close(struct signer_keys *k)
{
	for (size_t kind = 0; kind < CA_KEY_KINDS; kind++)
		for (size_t i = 0; i < ISSUER_KEYS; i++)
			issuer_key_free(&k->issuers[kind][i]);
	issuer_key_free(&k->responder);
	rsa_store_close(k->stored);
	shared_keys_free(k->shared);
	sodium_free(k->file_key);
	token_close(&k->token);
	sodium_free(k->seeds);
	sodium_free(k->log_secret);
	*k = (struct signer_keys){0};
}

/* ---- The next issuers ---- */

/* The first that no issuer has, each with its spki. */
static enum code find_unused(struct signer_keys *k, struct derivation d,
    const struct ca_view *v, uint8_t numbers[CA_ISSUERS_AHEAD], size_t *n,
    struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + MAKING_MS;

	for (; d.number < ISSUER_KEYS && *n < CA_ISSUERS_AHEAD; d.number++) {
		enum code rc = E_NOTFOUND;

		if (is_missing(key_at(k, &d), &d))
			continue;
		for (size_t i = 0;
		     rc == E_NOTFOUND && v != NULL && i < v->issuers_n; i++)
			rc = key_is(key_at(k, &d), &d, v->issuers[i].spki, e);
		if (rc == E_NOTFOUND) {
			numbers[(*n)++] = d.number;
			rc = key_name(key_at(k, &d), &d, until_ms, e);
		}
		if (rc != E_OK)
			return rc;
	}
	return E_OK;
}

enum code keys_offer(const struct issuer_key *is, EVP_PKEY *key,
    struct span text, struct ca_issuer_keys *out, struct err *e)
{
	struct buf proof = {0};
	enum code rc = pki_issuer_sign(&proof, key, text, e);

	if (rc == E_OK) {
		memcpy(out->keys[out->n].spki, is->spki.p, is->spki.len);
		out->keys[out->n].spki_len = is->spki.len;
		memcpy(out->keys[out->n].proof, proof.p, proof.len);
		out->keys[out->n++].proof_len = proof.len;
	}
	EVP_PKEY_free(key);
	buf_free(&proof);
	return rc;
}

static enum code offer_derived(struct signer_keys *k, struct derivation d,
    const struct ca_view *v, struct span text, struct ca_issuer_keys *out,
    struct err *e)
{
	uint8_t numbers[CA_ISSUERS_AHEAD];
	size_t n = 0;
	enum code rc = find_unused(k, d, v, numbers, &n, e);

	for (size_t i = 0; rc == E_OK && i < n; i++) {
		EVP_PKEY *key = NULL;

		d.number = numbers[i];
		if ((rc = key_make(&key, key_at(k, &d), &d, 0, e)) == E_OK)
			rc = keys_offer(key_at(k, &d), key, text, out, e);
	}
	return rc;
}

static enum code offer_stored(struct rsa_store *s, uint32_t kind,
    const struct ca_view *v, struct span text, struct ca_issuer_keys *out,
    struct err *e)
{
	struct issuer_key *unused[CA_ISSUERS_AHEAD];
	enum code rc = rsa_store_unused(s, kind, v, unused, e);

	for (size_t i = 0; rc == E_OK && i < CA_ISSUERS_AHEAD; i++) {
		EVP_PKEY *key = NULL;

		if ((rc = rsa_store_unseal(&key, s, unused[i], e)) == E_OK)
			rc = keys_offer(unused[i], key, text, out, e);
	}
	return rc;
}

enum code keys_next(struct signer_keys *k, uint32_t kind,
    const struct ca_view *v, const uint8_t mesh_key[CA_MESH_KEY_LEN],
    struct ca_issuer_keys *out, struct err *e)
{
	uint8_t bytes[ISSUER_PROOF_LEN];
	struct span text = span_of(bytes, sizeof(bytes));
	struct derivation d;
	enum code rc = first_of(k, kind, &d, e);

	*out = (struct ca_issuer_keys){0};
	if (rc != E_OK || (rc = token_list(k, e)) != E_OK)
		return rc;
	issuer_proof_text(bytes, mesh_key);
	/* Below that level the node may go back to 1.0, which reads no key
	 * files. */
	if (is_rsa(&d) && v != NULL && v->level >= CA_LEVEL_1_1)
		rc = offer_stored(k->stored, kind, v, text, out, e);
	else
		rc = offer_derived(k, d, v, text, out, e);
	out->making = rc == E_TIMEOUT;
	return out->making ? E_OK : rc;
}

/* An HSM may be away, so the OCSP key stands in for its keys. */
enum code keys_warm_up(struct signer_keys *k, struct err *e)
{
	static const uint8_t nobody[CA_MESH_KEY_LEN];
	uint8_t text[ISSUER_PROOF_LEN];
	struct ca_issuer_keys first = {0};
	enum code rc;

	issuer_proof_text(text, nobody);
	if (k->token.fd != 0 && EVP_PKEY_up_ref(k->responder.key) == 1)
		rc = keys_offer(&k->responder, k->responder.key,
		    span_of(text, sizeof(text)), &first, e);
	else
		rc = keys_next(k, CA_KEY_P256, NULL, nobody, &first, e);
	if (rc == E_OK && issuer_keys_check(&first, nobody, NULL) != E_OK)
		rc = err_set(
		    e, E_CORRUPT, "the issuer key does not match its point");
	return rc;
}

/* hsm_owner NULL: a token generates them. */
static enum code first_keys(const char *dir, const char *token,
    const uint8_t *hsm_owner, const uint8_t mesh_key[CA_MESH_KEY_LEN], struct ca_issuer_keys *out,
    struct err *e)
{
	struct signer_keys *k = calloc(1, sizeof(*k));
	enum code rc;

	if (k == NULL)
		return err_nomem(e);
	rc = keys_open(k, dir, token, e);
	if (rc == E_OK) {
		if (hsm_owner != NULL)
			memcpy(k->hsm_owner, hsm_owner, HSM_OWNER_LEN);
		rc = token_start(k, hsm_owner != NULL ? FAR_PATIENCE_MAX_MS : 0, e);
		if (rc == E_OK && hsm_owner != NULL)
			rc = token_await_list(k, e);
		if (rc == E_OK)
			rc = keys_next(k, CA_KEY_P256, NULL, mesh_key, out, e);
		rc = token_blame(&k->token, rc, e);
		keys_close(k);
	}
	free(k);
	return rc;
}

enum code signer_keys_first(const char *dir, const char *token,
    const uint8_t mesh_key[CA_MESH_KEY_LEN], struct ca_issuer_keys *out,
    struct err *e)
{
	return first_keys(dir, token, NULL, mesh_key, out, e);
}

enum code signer_keys_former(const char *dir, const char *token,
    const uint8_t hsm_owner[HSM_OWNER_LEN],
    const uint8_t mesh_key[CA_MESH_KEY_LEN], struct ca_issuer_keys *out,
    struct err *e)
{
	enum code rc = first_keys(dir, token, hsm_owner, mesh_key, out, e);

	return rc == E_OK || !is_token(token)
		   ? rc
		   : err_wrap(e, rc,
			 "cannot find the lost node's keys: set issuer_key as "
			 "that node had it");
}

/* ---- What they are for ---- */

enum code keys_check_trust(
    const struct signer_anchor *a, const struct ca_view *v, struct err *e)
{
	uint8_t trust_domain[SHA256_LEN];

	sha256_of(trust_domain, v->trust_domain);
	if (memcmp(trust_domain, a->trust_domain, SHA256_LEN) != 0)
		return err_set(e, E_DENIED,
		    "this signer's keys were created for a trust domain other "
		    "than %.*s",
		    (int)v->trust_domain.len, (const char *)v->trust_domain.p);
	return E_OK;
}

enum code signer_keys_vote(const char *dir, struct span text,
    uint8_t sig[CA_HEAD_SIG_LEN], struct err *e)
{
	struct signer_keys *k = calloc(1, sizeof(*k));
	enum code rc;

	if (k == NULL)
		return err_nomem(e);
	rc = keys_open(k, dir, NULL, e);
	if (k->log_secret != NULL)
		crypto_sign_detached(
		    sig, NULL, text.p, text.len, k->log_secret);
	keys_close(k);
	free(k);
	return rc;
}
