/* verify.c -- does a signature hold?  Every node must come to the same answer,
 * or their states part.  OpenSSL has a third one, "that could not be found
 * out", and bytes can bring it about.  So everything else that could is taken
 * away: memory that is out ends the process, no openssl.cnf puts an engine or
 * another provider in the way, and a start checks answers that are known.
 * After that 1 means that it holds, and anything else that it does not. */
#include "pki/internal.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/rsa.h>
#include <openssl/x509.h>

#include "base/log_event.h"

/* ---- Memory ---- */

static void *or_end(void *p)
{
	if (p != NULL)
		return p;
	log_last_words(E_NOMEM,
	    "out of memory: exiting, because signatures can no longer be "
	    "verified. Give the process more memory, or restart it.");
	_Exit(EXIT_FAILURE);
}

/* As CRYPTO_malloc and its like: nothing is asked for, nothing is given. */
static void *take(size_t n, const char *file, int line)
{
	(void)file;
	(void)line;
	return n == 0 ? NULL : or_end(malloc(n));
}

static void give(void *p, const char *file, int line)
{
	(void)file;
	(void)line;
	free(p);
}

static void *take_more(void *p, size_t n, const char *file, int line)
{
	if (n != 0)
		return or_end(realloc(p, n));
	give(p, file, line);
	return NULL;
}

/* ---- Signatures ---- */

/* RFC 6979 §A.2.5: P-256, SHA-256, the message "sample". */
static const uint8_t known_key[] = {0x30, 0x59, 0x30, 0x13, 0x06, 0x07, 0x2a,
    0x86, 0x48, 0xce, 0x3d, 0x02, 0x01, 0x06, 0x08, 0x2a, 0x86, 0x48, 0xce,
    0x3d, 0x03, 0x01, 0x07, 0x03, 0x42, 0x00, 0x04, 0x60, 0xfe, 0xd4, 0xba,
    0x25, 0x5a, 0x9d, 0x31, 0xc9, 0x61, 0xeb, 0x74, 0xc6, 0x35, 0x6d, 0x68,
    0xc0, 0x49, 0xb8, 0x92, 0x3b, 0x61, 0xfa, 0x6c, 0xe6, 0x69, 0x62, 0x2e,
    0x60, 0xf2, 0x9f, 0xb6, 0x79, 0x03, 0xfe, 0x10, 0x08, 0xb8, 0xbc, 0x99,
    0xa4, 0x1a, 0xe9, 0xe9, 0x56, 0x28, 0xbc, 0x64, 0xf2, 0xf1, 0xb2, 0x0c,
    0x2d, 0x7e, 0x9f, 0x51, 0x77, 0xa3, 0xc2, 0x94, 0xd4, 0x46, 0x22, 0x99};

/* A context of its own, and a key whose group others take over; only read. */
static CRYPTO_ONCE made = CRYPTO_ONCE_STATIC_INIT;
static OSSL_LIB_CTX *own;
static EVP_PKEY *of_p256;

static void make_own(void)
{
	const uint8_t *p = known_key;

	own = OSSL_LIB_CTX_new();
	if (own != NULL)
		of_p256 = d2i_PUBKEY_ex(NULL, &p, sizeof(known_key), own, NULL);
}

/* The issuers' keys come again with each record, so the last KEYS_KEPT keys
 * stay decoded. */
#define KEYS_KEPT 64
static pthread_mutex_t kept_lock = PTHREAD_MUTEX_INITIALIZER;
static struct kept {
	uint8_t spki[CA_ANY_SPKI_MAX]; /* begins with its length */
	EVP_PKEY_CTX *ctx; /* holds the key; for P-256 it is ready to verify */
} kept[KEYS_KEPT];
static size_t kept_next; /* the row that is replaced next */

static EVP_PKEY *read_key(struct span spki)
{
	return spki_is_p256(spki)
		   ? import_p256(of_p256, spki)
		   : d2i_PUBKEY_ex(NULL, &spki.p, (long)spki.len, own, NULL);
}

/* NULL: spki holds no valid key. */
static EVP_PKEY_CTX *context_new(struct span spki)
{
	EVP_PKEY *key = CRYPTO_THREAD_run_once(&made, make_own) == 1
			    ? read_key(spki)
			    : NULL;
	EVP_PKEY_CTX *ctx =
	    key == NULL ? NULL : EVP_PKEY_CTX_new_from_pkey(own, key, NULL);

	EVP_PKEY_free(key);
	if (ctx != NULL && spki_is_p256(spki) &&
	    EVP_PKEY_verify_init(ctx) != 1) {
		EVP_PKEY_CTX_free(ctx);
		return NULL;
	}
	return ctx;
}

/* Under the lock: OpenSSL's own count orders the last user before the one who
 * frees, but ThreadSanitizer does not see into it. */
static void context_drop(EVP_PKEY_CTX *ctx)
{
	pthread_mutex_lock(&kept_lock);
	EVP_PKEY_CTX_free(ctx);
	pthread_mutex_unlock(&kept_lock);
}

/* The caller holds kept_lock.  NULL: spki holds no valid key. */
static EVP_PKEY_CTX *kept_context(struct span spki)
{
	struct kept *row;
	EVP_PKEY_CTX *ctx;

	for (row = kept; row < kept + KEYS_KEPT && row->ctx != NULL; row++)
		if (memcmp(row->spki, spki.p, spki.len) == 0)
			return row->ctx;
	if ((ctx = context_new(spki)) == NULL)
		return NULL;
	row = &kept[kept_next++ % KEYS_KEPT];
	EVP_PKEY_CTX_free(row->ctx);
	row->ctx = ctx;
	memcpy(row->spki, spki.p, spki.len);
	return ctx;
}

/* ECDSA-Sig-Value (RFC 3279 §2.2.3), strictly. */
static bool is_ecdsa_signature(struct span sig)
{
	struct span both, r, s;

	return der_take(&sig, DER_SEQUENCE, &both, NULL) && sig.len == 0 &&
	       der_take_uint(&both, &r) && der_take_uint(&both, &s) &&
	       both.len == 0;
}

/* ctx: of a P-256 key, ready to verify; or NULL. */
static bool verify_p256(EVP_PKEY_CTX *ctx, struct span msg, struct span sig)
{
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, msg);
	if (ctx != NULL &&
	    EVP_PKEY_verify(ctx, sig.p, sig.len, sum, sizeof(sum)) == 1)
		return true;
	ERR_clear_error();
	return false;
}

bool pki_verify(struct span spki, struct span msg, struct span sig)
{
	const EVP_PKEY_CTX *ready;
	EVP_PKEY_CTX *ctx;
	bool holds;

	if (!spki_is_p256(spki) || !is_ecdsa_signature(sig))
		return false;
	pthread_mutex_lock(&kept_lock);
	ready = kept_context(spki);
	ctx = ready == NULL ? NULL : EVP_PKEY_CTX_dup(ready);
	pthread_mutex_unlock(&kept_lock);
	holds = verify_p256(ctx, msg, sig);
	context_drop(ctx);
	return holds;
}

/* A reference, for key_drop.  NULL: spki holds no valid key. */
static EVP_PKEY *key_of(struct span spki)
{
	EVP_PKEY_CTX *ready;
	EVP_PKEY *key;

	pthread_mutex_lock(&kept_lock);
	ready = kept_context(spki);
	key = ready == NULL ? NULL : EVP_PKEY_CTX_get0_pkey(ready);
	if (key != NULL && EVP_PKEY_up_ref(key) != 1)
		key = NULL;
	pthread_mutex_unlock(&kept_lock);
	return key;
}

/* Under the lock, as in context_drop. */
static void key_drop(EVP_PKEY *key)
{
	pthread_mutex_lock(&kept_lock);
	EVP_PKEY_free(key);
	pthread_mutex_unlock(&kept_lock);
}

static bool use_pss(EVP_PKEY_CTX *ctx, int salt)
{
	return EVP_PKEY_CTX_set_rsa_padding(ctx, RSA_PKCS1_PSS_PADDING) == 1 &&
	       EVP_PKEY_CTX_set_rsa_pss_saltlen(ctx, salt) == 1;
}

/* digest NULL: the message itself is signed.  salt: as for verify_rsa. */
static bool verify_padded(const char *digest, int salt, struct span spki,
    struct span msg, struct span sig)
{
	EVP_PKEY *key = key_of(spki);
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	EVP_PKEY_CTX *of_key = NULL;
	bool holds = key != NULL && ctx != NULL &&
		     EVP_DigestVerifyInit_ex(
			 ctx, &of_key, digest, own, NULL, key, NULL) == 1 &&
		     (salt < 0 || use_pss(of_key, salt)) &&
		     EVP_DigestVerify(ctx, sig.p, sig.len, msg.p, msg.len) == 1;

	EVP_MD_CTX_free(ctx);
	key_drop(key);
	ERR_clear_error();
	return holds;
}

static bool verify_with(
    const char *digest, struct span spki, struct span msg, struct span sig)
{
	return verify_padded(digest, -1, spki, msg, sig);
}

bool verify_ecdsa(
    const char *digest, struct span spki, struct span msg, struct span sig)
{
	return is_ecdsa_signature(sig) && verify_with(digest, spki, msg, sig);
}

bool verify_rsa(const char *digest, int salt, struct span spki, struct span msg,
    struct span sig)
{
	return verify_padded(digest, salt, spki, msg, sig);
}

/* Libraries differ on odd Ed25519 signatures: there is one judge of them, that
 * of the log's heads. */
bool pki_issuer_verify(struct span spki, struct span msg, struct span sig)
{
	switch (ca_key_kind(spki)) {
	case CA_KEY_P256: return pki_verify(spki, msg, sig);
	case CA_KEY_P384:
		return is_ecdsa_signature(sig) &&
		       verify_with("SHA384", spki, msg, sig);
	case CA_KEY_RSA2048:
	case CA_KEY_RSA3072:
	case CA_KEY_RSA4096: return verify_with("SHA256", spki, msg, sig);
	case CA_KEY_ED25519:
		return sig.len == CA_HEAD_SIG_LEN &&
		       log_key_signed(NULL, spki.p + spki.len - CA_LOG_KEY_LEN,
			   msg, sig.p);
	case CA_KEY_MLDSA44:
	case CA_KEY_MLDSA65:
	case CA_KEY_MLDSA87: return verify_with(NULL, spki, msg, sig);
	default: return false;
	}
}

/* ---- Keys that come once ---- */

/* To give a key object another point costs far less than a new object.  A spare
 * is in the list or with one thread, never both. */
#define SPARES_MAX 16
static pthread_mutex_t spares_lock = PTHREAD_MUTEX_INITIALIZER;
static EVP_PKEY_CTX *spares[SPARES_MAX];
static size_t spares_n;

/* As context_new, for a P-256 key. */
static EVP_PKEY_CTX *spare_take(struct span spki)
{
	EVP_PKEY_CTX *ctx;

	pthread_mutex_lock(&spares_lock);
	ctx = spares_n > 0 ? spares[--spares_n] : NULL;
	pthread_mutex_unlock(&spares_lock);
	if (ctx != NULL &&
	    import_p256_into(EVP_PKEY_CTX_get0_pkey(ctx), spki) &&
	    EVP_PKEY_verify_init(ctx) == 1)
		return ctx;
	EVP_PKEY_CTX_free(ctx);
	ERR_clear_error();
	return context_new(spki);
}

static void spare_return(EVP_PKEY_CTX *ctx)
{
	bool room;

	pthread_mutex_lock(&spares_lock);
	room = ctx != NULL && spares_n < SPARES_MAX;
	if (room)
		spares[spares_n++] = ctx;
	pthread_mutex_unlock(&spares_lock);
	if (!room)
		EVP_PKEY_CTX_free(ctx);
}

bool verify_once(struct span spki, struct span msg, struct span sig)
{
	EVP_PKEY_CTX *ctx;
	bool holds;

	if (!spki_is_p256(spki) || !is_ecdsa_signature(sig))
		return false;
	ctx = spare_take(spki);
	holds = verify_p256(ctx, msg, sig);
	spare_return(ctx);
	return holds;
}

/* ---- A start ---- */

static const uint8_t known_signature[] = {0x30, 0x46, 0x02, 0x21, 0x00, 0xef,
    0xd4, 0x8b, 0x2a, 0xac, 0xb6, 0xa8, 0xfd, 0x11, 0x40, 0xdd, 0x9c, 0xd4,
    0x5e, 0x81, 0xd6, 0x9d, 0x2c, 0x87, 0x7b, 0x56, 0xaa, 0xf9, 0x91, 0xc3,
    0x4d, 0x0e, 0xa8, 0x4e, 0xaf, 0x37, 0x16, 0x02, 0x21, 0x00, 0xf7, 0xcb,
    0x1c, 0x94, 0x2d, 0x65, 0x7c, 0x41, 0xd4, 0x36, 0xc7, 0xa1, 0xb6, 0xe2,
    0x9f, 0x65, 0xf3, 0xe9, 0x00, 0xdb, 0xb9, 0xaf, 0xf4, 0x06, 0x4d, 0xc4,
    0xab, 0x2f, 0x84, 0x3a, 0xcd, 0xa8};

/* The same message by a P-384 key, made once with `openssl dgst -sha384`. */
static const uint8_t known_p384_key[] = {0x30, 0x76, 0x30, 0x10, 0x06, 0x07,
    0x2a, 0x86, 0x48, 0xce, 0x3d, 0x02, 0x01, 0x06, 0x05, 0x2b, 0x81, 0x04,
    0x00, 0x22, 0x03, 0x62, 0x00, 0x04, 0xac, 0xac, 0x7e, 0x32, 0x6b, 0xcf,
    0x52, 0x78, 0x17, 0x69, 0xa6, 0x5e, 0xff, 0x8e, 0x7b, 0x28, 0xf5, 0xf0,
    0x3f, 0xe0, 0xe3, 0x23, 0x13, 0x29, 0xd9, 0xbc, 0x7c, 0xe4, 0x18, 0x5b,
    0x5b, 0x2b, 0x10, 0x4c, 0x64, 0x5b, 0x25, 0x74, 0xd7, 0xdc, 0xe1, 0xbc,
    0xbd, 0x5f, 0xdb, 0xce, 0x94, 0xe6, 0x88, 0xb4, 0xa5, 0x7f, 0x67, 0x69,
    0xef, 0x25, 0x5a, 0x2d, 0x0d, 0x3e, 0x5f, 0x30, 0xee, 0x8b, 0x3d, 0x7b,
    0xae, 0x71, 0x12, 0xcf, 0xed, 0xf1, 0x71, 0x8e, 0xfe, 0x3d, 0x86, 0x44,
    0x61, 0xc2, 0xda, 0xd4, 0x71, 0x5e, 0x13, 0x2f, 0xf2, 0x6b, 0x38, 0xb3,
    0xb1, 0xa5, 0xc4, 0xac, 0x20, 0xf2};
static const uint8_t known_p384_signature[] = {0x30, 0x64, 0x02, 0x30, 0x53,
    0x3b, 0xe8, 0xd8, 0x26, 0x5c, 0x17, 0x30, 0x09, 0xd2, 0x7b, 0x9a, 0xb7,
    0xa9, 0x3d, 0xcf, 0xdc, 0xea, 0xc5, 0x33, 0xec, 0x79, 0x07, 0x9e, 0x4b,
    0x67, 0x8d, 0x49, 0x1f, 0xd5, 0xaa, 0x98, 0x0d, 0xc4, 0x46, 0xb3, 0x2a,
    0x83, 0x12, 0xf4, 0x6a, 0x14, 0x74, 0x32, 0x72, 0xab, 0x38, 0x30, 0x02,
    0x30, 0x31, 0xa4, 0xb5, 0xd6, 0x1a, 0x17, 0x7d, 0xb5, 0x89, 0xb5, 0xbb,
    0x86, 0x4b, 0x4f, 0x52, 0xd1, 0x16, 0xca, 0xa6, 0x4c, 0x91, 0x54, 0x29,
    0x42, 0xb0, 0x87, 0xe0, 0x9d, 0x69, 0xa1, 0x95, 0x62, 0x16, 0xd2, 0x92,
    0xa6, 0x8e, 0x97, 0x0e, 0xcf, 0xe2, 0xca, 0x41, 0x12, 0x4c, 0x08, 0xd0,
    0x87};

static bool judges_rightly(struct span key, struct span sig)
{
	return pki_issuer_verify(key, span_str("sample"), sig) &&
	       !pki_issuer_verify(key, span_str("samples"), sig);
}

enum code pki_start(struct err *e)
{
	struct span key = span_of(known_key, sizeof(known_key));
	struct span sig = span_of(known_signature, sizeof(known_signature));

	if (CRYPTO_set_mem_functions(take, take_more, give) != 1 ||
	    OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL) != 1)
		return err_set(
		    e, E_INTERNAL, "OpenSSL was in use before the start");
	if (!judges_rightly(key, sig) ||
	    !judges_rightly(span_of(known_p384_key, sizeof(known_p384_key)),
		span_of(known_p384_signature, sizeof(known_p384_signature))))
		return err_set(e, E_INTERNAL,
		    "OpenSSL (%s) failed a signature self-test: this machine's "
		    "libcrypto is damaged or is not the version that it "
		    "reports",
		    OpenSSL_version(OPENSSL_VERSION));
	return E_OK;
}
