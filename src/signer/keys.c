/* keys.c -- keys.sealed: made once, opened by the signer process.
 *
 * A signer may write no file once it runs, and its issuers change every year:
 * so all their keys follow from one seed.
 *
 * Format: "QSIGNER3", 24 bytes of nonce, then XChaCha20-Poly1305 of that seed
 * (32 bytes), the Ed25519 seed of the log key (32) and the anchor, SHA-256 of
 * the trust domain's name and of the root certificate, with the first eight
 * bytes as associated data. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/obj_mac.h>
#include <openssl/param_build.h>
#include <sodium.h>

#include "base/clock.h"
#include "base/fs.h"
#include "pki/issuer_keys.h"
#include "signer/internal.h"

#define MAGIC_LEN 8
#define NONCE_LEN crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define TAG_LEN crypto_aead_xchacha20poly1305_ietf_ABYTES
#define SEAL_KEY_LEN crypto_aead_xchacha20poly1305_ietf_KEYBYTES
#define POINT_MAX 97 /* on P-384 */

static const uint8_t magic[MAGIC_LEN] = {
    'Q', 'S', 'I', 'G', 'N', 'E', 'R', '3'};

#define SEED_LEN                                                               \
	32 /* crypto_sign_SEEDBYTES, crypto_auth_hmacsha512_KEYBYTES           \
	    */
struct secrets {
	uint8_t issuer_seed[SEED_LEN], log_seed[SEED_LEN];
	struct signer_anchor anchor;
};
#define SEALED_LEN (MAGIC_LEN + NONCE_LEN + sizeof(struct secrets) + TAG_LEN)

/* ---- The seal key ---- */

bool signer_seal_given(char path[PATH_MAX])
{
	const char *dir = getenv("CREDENTIALS_DIRECTORY");
	char at[PATH_MAX];
	struct err ignored;

	if (dir == NULL ||
	    fs_join(at, sizeof(at), dir, "quorate.seal", &ignored) != E_OK ||
	    access(at, F_OK) != 0)
		return false;
	memcpy(path, at, sizeof(at));
	return true;
}

/* others: mode bits that nobody else may have. */
static enum code seal_key_check(
    int fd, const char *path, mode_t others, struct err *e)
{
	struct stat st;

	if (fstat(fd, &st) != 0)
		return err_set(
		    e, E_IO, "cannot read %s: %s", path, strerror(errno));
	if ((st.st_mode & others) != 0)
		return err_set(e, E_DENIED,
		    "%s can be read by others (mode %03o): chmod 600 it, and "
		    "replace the node if somebody did",
		    path, (unsigned)st.st_mode & 0777);
	if (st.st_size != SEAL_KEY_LEN)
		return err_set(e, E_CORRUPT, "%s has %lld bytes, expected %d",
		    path, (long long)st.st_size, (int)SEAL_KEY_LEN);
	return E_OK;
}

/* Straight into key: no copy is left behind on the heap. */
static enum code seal_key_read(
    uint8_t key[SEAL_KEY_LEN], const char *dir, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), dir, SIGNER_SEAL_KEY, e);
	mode_t others = 077;
	int fd;

	if (rc != E_OK)
		return rc;
	/* An access list for our user shows as the group's bits. */
	if (access(path, F_OK) != 0 && signer_seal_given(path))
		others = 07;
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return err_set(e,
		    errno == ENOENT   ? E_NOTFOUND
		    : errno == EACCES ? E_DENIED
				      : E_IO,
		    "cannot open %s: %s", path, strerror(errno));
	rc = seal_key_check(fd, path, others, e);
	if (rc == E_OK && read(fd, key, SEAL_KEY_LEN) != SEAL_KEY_LEN)
		rc = err_set(e, E_IO, "cannot read %s", path);
	close(fd);
	return rc;
}

static enum code seal_key_make(
    uint8_t key[SEAL_KEY_LEN], const char *dir, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), dir, SIGNER_SEAL_KEY, e);

	random_bytes(key, SEAL_KEY_LEN);
	return rc == E_OK ? fs_create(path, span_of(key, SEAL_KEY_LEN), 0600, e)
			  : rc;
}

/* ---- The blob ---- */

static void secrets_seal(uint8_t out[SEALED_LEN], const struct secrets *s,
    const uint8_t key[SEAL_KEY_LEN])
{
	memcpy(out, magic, MAGIC_LEN);
	random_bytes(out + MAGIC_LEN, NONCE_LEN);
	crypto_aead_xchacha20poly1305_ietf_encrypt(out + MAGIC_LEN + NONCE_LEN,
	    NULL, (const uint8_t *)s, sizeof(*s), out, MAGIC_LEN, NULL,
	    out + MAGIC_LEN, key);
}

static enum code secrets_unseal(struct secrets *s, struct span sealed,
    const uint8_t key[SEAL_KEY_LEN], struct err *e)
{
	const uint8_t *p = sealed.p;

	if (sealed.len != SEALED_LEN || memcmp(p, magic, MAGIC_LEN) != 0)
		return err_set(
		    e, E_CORRUPT, "it does not hold a signer's keys");
	if (crypto_aead_xchacha20poly1305_ietf_decrypt((uint8_t *)s, NULL, NULL,
		p + MAGIC_LEN + NONCE_LEN, sizeof(*s) + TAG_LEN, p, MAGIC_LEN,
		p + MAGIC_LEN, key) != 0)
		return err_set(e, E_CORRUPT,
		    "it was altered, or sealed under another seal key");
	return E_OK;
}

static enum code secrets_read(struct secrets *s, const char *dir, struct err *e)
{
	uint8_t *key = sodium_malloc(SEAL_KEY_LEN);
	char path[PATH_MAX];
	struct buf sealed = {0};
	enum code rc;

	if (key == NULL)
		return err_nomem(e);
	rc = seal_key_read(key, dir, e);
	if (rc == E_OK)
		rc = fs_join(path, sizeof(path), dir, SIGNER_KEYS, e);
	if (rc == E_OK)
		rc = fs_read(path, SEALED_LEN, &sealed, e);
	if (rc == E_OK) {
		rc = secrets_unseal(s, buf_span(&sealed), key, e);
		if (rc != E_OK)
			rc = err_wrap(e, rc, "%s", path);
	}
	buf_free(&sealed);
	sodium_free(key);
	return rc;
}

/* ---- The issuer keys ---- */

/* A number from 1 to order - 1: HKDF-Expand (RFC 5869 section 2.3) of the seed,
 * reduced with far more random bits than it needs (FIPS 186-5, A.2.1). */
static bool issuer_scalar(BIGNUM *out, const uint8_t seed[SEED_LEN],
    uint8_t number, const BIGNUM *order, BN_CTX *ctx)
{
	static const char info[] = "quorate issuer key";
	uint8_t wide[crypto_auth_hmacsha512_BYTES];
	crypto_auth_hmacsha512_state h;
	BIGNUM *most = BN_dup(order);
	bool ok;

	crypto_auth_hmacsha512_init(&h, seed, SEED_LEN);
	crypto_auth_hmacsha512_update(&h, (const uint8_t *)info, sizeof(info));
	crypto_auth_hmacsha512_update(&h, (const uint8_t[]){number, 1}, 2);
	crypto_auth_hmacsha512_final(&h, wide);
	BN_set_flags(out, BN_FLG_CONSTTIME);
	ok = most != NULL && BN_sub_word(most, 1) == 1 &&
	     BN_bin2bn(wide, sizeof(wide), out) != NULL &&
	     BN_nnmod(out, out, most, ctx) == 1 && BN_add_word(out, 1) == 1;
	sodium_memzero(wide, sizeof(wide));
	sodium_memzero(&h, sizeof(h));
	BN_free(most);
	return ok;
}

/* OpenSSL keeps the scalar in its secure heap where there is one. */
static OSSL_PARAM *issuer_params(
    const BIGNUM *scalar, int curve, struct span point)
{
	OSSL_PARAM_BLD *b = OSSL_PARAM_BLD_new();
	OSSL_PARAM *out = NULL;

	if (b != NULL &&
	    OSSL_PARAM_BLD_push_utf8_string(
		b, OSSL_PKEY_PARAM_GROUP_NAME, OBJ_nid2sn(curve), 0) == 1 &&
	    OSSL_PARAM_BLD_push_octet_string(
		b, OSSL_PKEY_PARAM_PUB_KEY, point.p, point.len) == 1 &&
	    OSSL_PARAM_BLD_push_BN(b, OSSL_PKEY_PARAM_PRIV_KEY, scalar) == 1)
		out = OSSL_PARAM_BLD_to_param(b);
	OSSL_PARAM_BLD_free(b);
	return out;
}

static enum code issuer_load(EVP_PKEY **out, const BIGNUM *scalar, int curve,
    struct span point, struct err *e)
{
	EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, "EC", NULL);
	OSSL_PARAM *params = issuer_params(scalar, curve, point);
	enum code rc = E_OK;

	if (ctx == NULL || params == NULL)
		rc = err_nomem(e);
	else if (EVP_PKEY_fromdata_init(ctx) != 1 ||
		 EVP_PKEY_fromdata(ctx, out, EVP_PKEY_KEYPAIR, params) != 1)
		rc = err_set(e, E_INTERNAL, "OpenSSL takes no issuer key");
	OSSL_PARAM_free(params);
	EVP_PKEY_CTX_free(ctx);
	return rc;
}

static enum code issuer_name(struct issuer_key *k, struct err *e)
{
	struct buf spki = {0};
	enum code rc = pki_key_spki(&spki, k->key, e);

	if (rc == E_OK &&
	    (ca_key_kind(buf_span(&spki)) & CA_KEYS_OF_ISSUERS) == 0)
		rc = err_set(
		    e, E_INTERNAL, "the issuer key is on another curve");
	if (rc == E_OK) {
		memcpy(k->spki, spki.p, spki.len);
		rc = pki_key_id(buf_span(&spki), k->key_id, e);
	}
	buf_free(&spki);
	return rc;
}

/* No number is used on two curves. */
static enum code issuers_derive(struct signer_keys *k,
    const uint8_t seed[SEED_LEN], int curve, unsigned first, struct err *e)
{
	EC_GROUP *group = EC_GROUP_new_by_curve_name(curve);
	EC_POINT *point = group == NULL ? NULL : EC_POINT_new(group);
	BN_CTX *ctx = BN_CTX_secure_new();
	BIGNUM *scalar = BN_secure_new();
	uint8_t octets[POINT_MAX];
	size_t len = 0;
	enum code rc = E_OK;

	for (unsigned i = first; rc == E_OK && i < first + ISSUER_KEYS; i++) {
		struct issuer_key *to = &k->issuers[i];

		if (to->key != NULL)
			continue;

		if (point == NULL || ctx == NULL || scalar == NULL ||
		    !issuer_scalar(scalar, seed, (uint8_t)i,
			EC_GROUP_get0_order(group), ctx) ||
		    EC_POINT_mul(group, point, scalar, NULL, NULL, ctx) != 1 ||
		    (len = EC_POINT_point2oct(group, point,
			 POINT_CONVERSION_UNCOMPRESSED, octets, POINT_MAX,
			 ctx)) == 0)
			rc = err_nomem(e);
		if (rc == E_OK)
			rc = issuer_load(
			    &to->key, scalar, curve, span_of(octets, len), e);
		if (rc == E_OK)
			rc = issuer_name(to, e);
	}
	BN_clear_free(scalar);
	BN_CTX_free(ctx);
	EC_POINT_free(point);
	EC_GROUP_free(group);
	return rc;
}

/* The seed itself does not stay in memory. */
static enum code issuers_of_seed(
    struct signer_keys *k, const struct secrets *s, struct err *e)
{
	struct span info = span_str("quorate P-384 seed");

	if ((k->p384_seed = sodium_malloc(SEED_LEN)) == NULL)
		return err_nomem(e);
	crypto_auth_hmacsha256(k->p384_seed, info.p, info.len, s->issuer_seed);
	return issuers_derive(k, s->issuer_seed, NID_X9_62_prime256v1, 0, e);
}

enum code keys_need(struct signer_keys *k, uint32_t kind, struct err *e)
{
	if (kind == CA_KEY_P256)
		return E_OK;
	if (kind != CA_KEY_P384)
		return err_set(e, E_INVAL, "an issuer's key is p256 or p384");
	if (k->p384_seed == NULL)
		return err_set(e, E_INVAL,
		    "its issuer keys are in a token, and there they are p256");
	return k->issuers[ISSUER_KEYS_ALL - 1].key != NULL
		   ? E_OK
		   : issuers_derive(
			 k, k->p384_seed, NID_secp384r1, ISSUER_KEYS, e);
}

static enum code issuers_of_token(
    struct signer_keys *k, const char *uri, struct err *e)
{
	enum code rc = token_open(&k->token, uri, e);

	for (unsigned i = 0; rc == E_OK && i < ISSUER_KEYS; i++) {
		rc = token_key(&k->token, (uint8_t)i, &k->issuers[i], e);
		if (rc == E_OK)
			rc = issuer_name(&k->issuers[i], e);
	}
	return rc;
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
	uint8_t sealed[SEALED_LEN], *key, *log_secret = NULL;
	char path[PATH_MAX];
	struct secrets *s;
	enum code rc;

	if (sodium_init() < 0)
		return err_set(e, E_INTERNAL, "libsodium does not start");
	s = sodium_malloc(sizeof(*s));
	key = sodium_malloc(SEAL_KEY_LEN);
	if (s == NULL || key == NULL) {
		rc = err_nomem(e);
		goto out;
	}
	random_bytes(s->issuer_seed, SEED_LEN);
	random_bytes(s->log_seed, SEED_LEN);
	s->anchor = *anchor;
	rc = log_key_of(s->log_seed, log_key, &log_secret, e);
	if (rc == E_OK)
		rc = fs_join(path, sizeof(path), dir, SIGNER_KEYS, e);
	if (rc == E_OK)
		rc = fs_mkdirs(dir, 0700, e);
	if (rc == E_OK)
		rc = seal_key_make(key, dir, e);
	if (rc == E_OK) {
		secrets_seal(sealed, s, key);
		rc = fs_create(path, span_of(sealed, SEALED_LEN), 0600, e);
	}
out:
	sodium_free(log_secret);
	sodium_free(key);
	sodium_free(s);
	return rc;
}

/* ---- Opening them ---- */

static enum code keys_load(struct signer_keys *k, const struct secrets *s,
    const char *token, struct err *e)
{
	enum code rc = token == NULL || token[0] == '\0'
			   ? issuers_of_seed(k, s, e)
			   : issuers_of_token(k, token, e);

	if (rc == E_OK)
		rc = log_key_of(s->log_seed, k->log_key, &k->log_secret, e);
	if (rc != E_OK)
		return rc;
	k->anchor = s->anchor;
	if (sodium_mprotect_readonly(k->log_secret) != 0)
		return err_set(e, E_INTERNAL, "cannot guard the log key");
	return E_OK;
}

enum code keys_open(
    struct signer_keys *k, const char *dir, const char *token, struct err *e)
{
	struct secrets *s;
	enum code rc;

	*k = (struct signer_keys){0};
	if (sodium_init() < 0)
		return err_set(e, E_INTERNAL, "libsodium does not start");
	if ((s = sodium_malloc(sizeof(*s))) == NULL)
		return err_nomem(e);
	rc = secrets_read(s, dir, e);
	if (rc == E_OK)
		rc = keys_load(k, s, token, e);
	sodium_free(s);
	if (rc != E_OK)
		keys_close(k);
	return rc;
}

void keys_close(struct signer_keys *k)
{
	for (size_t i = 0; i < ISSUER_KEYS_ALL; i++)
		EVP_PKEY_free(k->issuers[i].key);
	token_close(&k->token);
	sodium_free(k->p384_seed);
	sodium_free(k->log_secret);
	*k = (struct signer_keys){0};
}

/* ---- The next issuers ---- */

enum code keys_next(const struct signer_keys *k, uint32_t kind,
    const struct ca_view *v, const uint8_t mesh_key[CA_MESH_KEY_LEN],
    struct ca_issuer_keys *out, struct err *e)
{
	uint8_t text[ISSUER_PROOF_LEN];
	struct buf proof = {0};
	enum code rc = E_OK;

	*out = (struct ca_issuer_keys){0};
	issuer_proof_text(text, mesh_key);
	for (size_t i = 0;
	     rc == E_OK && i < ISSUER_KEYS_ALL && out->n < CA_ISSUERS_AHEAD;
	     i++) {
		const struct issuer_key *from = &k->issuers[i];

		if (ca_key_kind(ca_issuer_spki(from->spki)) != kind ||
		    (v != NULL && ca_view_issuer(v, from->key_id) != NULL))
			continue;
		buf_clear(&proof);
		rc = pki_issuer_sign(
		    &proof, from->key, span_of(text, sizeof(text)), e);
		if (rc != E_OK)
			break;
		memcpy(out->keys[out->n].spki, from->spki, sizeof(from->spki));
		memcpy(out->keys[out->n].proof, proof.p, proof.len);
		out->keys[out->n++].proof_len = proof.len;
	}
	buf_free(&proof);
	return rc;
}

enum code signer_keys_first(const char *dir, const char *token,
    const uint8_t mesh_key[CA_MESH_KEY_LEN], struct ca_issuer_keys *out,
    struct err *e)
{
	struct signer_keys *k = calloc(1, sizeof(*k));
	enum code rc;

	if (k == NULL)
		return err_nomem(e);
	rc = keys_open(k, dir, token, e);
	if (rc == E_OK) {
		rc = keys_next(k, CA_KEY_P256, NULL, mesh_key, out, e);
		keys_close(k);
	}
	free(k);
	return rc;
}

/* ---- What they are for ---- */

enum code keys_check_trust(
    const struct signer_anchor *a, const struct ca_view *v, struct err *e)
{
	uint8_t trust_domain[SHA256_LEN];

	sha256_of(trust_domain, v->trust_domain);
	if (memcmp(trust_domain, a->trust_domain, SHA256_LEN) != 0)
		return err_set(e, E_DENIED,
		    "this signer's keys were made for another trust domain "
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
