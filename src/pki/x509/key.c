/* key.c -- key pairs, public keys, signatures. */
#include "pki/internal.h"

#include <limits.h>
#include <pthread.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <openssl/x509.h>

#define PEM_MAX 65536

enum code openssl_done(enum code rc)
{
	ERR_clear_error();
	return rc;
}

enum code openssl_fault(struct err *e, const char *what)
{
	return openssl_done(err_set(e, E_INTERNAL, "%s", what));
}

static uint32_t lacks;

static void find_lacks(void)
{
	for (uint32_t kind = CA_KEY_ED25519; kind <= CA_KEY_MLDSA87;
	     kind *= 2) {
		EVP_KEYMGMT *known =
		    EVP_KEYMGMT_fetch(NULL, ca_key_algorithm(kind)->name, NULL);

		if (known == NULL)
			lacks |= kind;
		EVP_KEYMGMT_free(known);
	}
	ERR_clear_error();
}

uint32_t pki_lacks(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, find_lacks);
	return lacks;
}

enum code pki_kind_check(uint32_t kind, struct err *e)
{
	const struct ca_algorithm *a = ca_key_algorithm(kind);

	if (a == NULL)
		return err_set(e, E_INVAL, "unknown key type");
	return (pki_lacks() & kind) == 0
		   ? E_OK
		   : err_set(e, E_INVAL,
			 "OpenSSL %s has no %s: choose another key type, or "
			 "run quorate with OpenSSL 3.5 or later",
			 OpenSSL_version(OPENSSL_VERSION_STRING), a->name);
}

enum code pki_key_new(enum ca_key_kind kind, EVP_PKEY **out, struct err *e)
{
	const struct ca_algorithm *a = ca_key_algorithm(kind);

	*out = NULL;
	if (pki_kind_check(kind, e) != E_OK)
		return E_INVAL;
	if (a->family == CA_FAMILY_ECDSA)
		*out = EVP_PKEY_Q_keygen(NULL, NULL, "EC", a->name);
	else if (a->family == CA_FAMILY_RSA)
		*out = EVP_RSA_gen(a->rsa_bits);
	else
		*out = EVP_PKEY_Q_keygen(NULL, NULL, a->name);
	if (*out == NULL)
		return openssl_fault(e, "could not generate a key pair");
	return openssl_done(E_OK);
}

enum code pki_key_spki(struct buf *out, EVP_PKEY *key, struct err *e)
{
	uint8_t *der = NULL;
	int len = i2d_PUBKEY(key, &der);

	if (len <= 0)
		return openssl_fault(e, "could not encode a public key");
	buf_add(out, der, (size_t)len);
	OPENSSL_free(der);
	return openssl_done(buf_check(out, e));
}

/* Whatever else OpenSSL knows. */
static EVP_PKEY *decode_any(struct span spki)
{
	const uint8_t *p = spki.p;
	EVP_PKEY *key = NULL;

	if (spki.len > 0 && spki.len <= PEM_MAX)
		key = d2i_PUBKEY(NULL, &p, (long)spki.len);
	if (key != NULL && p == spki.p + spki.len)
		return key;
	EVP_PKEY_free(key);
	return NULL;
}

enum code pki_key_from_spki(struct span spki, EVP_PKEY **out, struct err *e)
{
	enum code rc = E_OK;

	*out = spki_import(spki);
	if (*out == NULL)
		*out = decode_any(spki);
	if (*out == NULL)
		rc = err_set(
		    e, E_INVAL, "not a public key (SubjectPublicKeyInfo)");
	return openssl_done(rc);
}

enum code pki_key_to_pem(struct buf *out, EVP_PKEY *key, struct err *e)
{
	BIO *bio = BIO_new(BIO_s_mem());
	enum code rc = E_OK;
	char *text;
	long len;

	if (bio == NULL || PEM_write_bio_PKCS8PrivateKey(
			       bio, key, NULL, NULL, 0, NULL, NULL) != 1) {
		rc = openssl_fault(e, "could not encode a private key");
		goto out;
	}
	len = BIO_get_mem_data(bio, &text);
	buf_add(out, text, (size_t)len);
	rc = buf_check(out, e);
out:
	BIO_free(bio); /* wipes what it held */
	return openssl_done(rc);
}

/* Nobody is asked for a passphrase. */
static int no_passphrase(char *text, int size, int writing, void *ctx)
{
	(void)text;
	(void)size;
	(void)writing;
	(void)ctx;
	return -1;
}

enum code pki_key_from_pem(struct span pem, EVP_PKEY **out, struct err *e)
{
	enum code rc = E_OK;
	BIO *bio = NULL;

	*out = NULL;
	if (pem.len > 0 && pem.len <= PEM_MAX)
		bio = BIO_new_mem_buf(pem.p, (int)pem.len);
	if (bio != NULL)
		*out = PEM_read_bio_PrivateKey(bio, NULL, no_passphrase, NULL);
	BIO_free(bio);
	if (*out == NULL)
		rc = err_set(
		    e, E_INVAL, "not a private key in PEM, unencrypted");
	return openssl_done(rc);
}

bool spki_is_p256(struct span spki)
{
	return ca_key_kind(spki) == CA_KEY_P256;
}

bool spki_is_p384(struct span spki)
{
	return ca_key_kind(spki) == CA_KEY_P384;
}

const struct ca_algorithm *spki_pure(struct span spki, struct spki_parts *out)
{
	const struct ca_algorithm *a = ca_key_algorithm(ca_key_kind(spki));

	if (a == NULL || a->family != CA_FAMILY_PURE ||
	    spki_split(spki, out, NULL) != E_OK)
		return NULL;
	return a;
}

enum code spki_split(struct span spki, struct spki_parts *out, struct err *e)
{
	struct span all, algorithm;

	if (!der_take(&spki, DER_SEQUENCE, &all, NULL) || spki.len != 0 ||
	    !der_take(&all, DER_SEQUENCE, &algorithm, NULL) ||
	    !der_take(&algorithm, DER_OID, &out->algorithm, NULL) ||
	    !der_take(&all, DER_BIT_STRING, &out->bits, NULL) || all.len != 0 ||
	    out->bits.len < 2 || out->bits.p[0] != 0)
		return err_set(e, E_INVAL, "not a SubjectPublicKeyInfo");
	out->bits = span_of(out->bits.p + 1, out->bits.len - 1);
	return E_OK;
}

enum code pki_key_id(
    struct span spki, uint8_t out[CA_KEY_ID_LEN], struct err *e)
{
	struct spki_parts parts = {0};
	uint8_t sum[SHA256_LEN];
	enum code rc = spki_split(spki, &parts, e);

	if (rc != E_OK)
		return rc;
	sha256_of(sum, parts.bits);
	memcpy(out, sum, CA_KEY_ID_LEN);
	return E_OK;
}

enum code sign_any(struct buf *sig, EVP_PKEY *key, const EVP_MD *md,
    struct span msg, struct err *e)
{
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	uint8_t out[CA_ANY_SIG_MAX];
	size_t len = sizeof(out);
	enum code rc;

	if (ctx == NULL || EVP_DigestSignInit(ctx, NULL, md, NULL, key) != 1 ||
	    EVP_DigestSign(ctx, out, &len, msg.p, msg.len) != 1 ||
	    len > sizeof(out)) { /* OpenSSL 3.0 when it is out of memory */
		rc = openssl_fault(e, "could not sign");
		goto out;
	}
	buf_add(sig, out, len);
	rc = buf_check(sig, e);
out:
	EVP_MD_CTX_free(ctx);
	return openssl_done(rc);
}

static bool is_p256(const EVP_PKEY *key)
{
	char group[32] = "";

	return EVP_PKEY_get_group_name(key, group, sizeof(group), NULL) == 1 &&
	       strcmp(group, "prime256v1") == 0;
}

enum code pki_sign(
    struct buf *sig, EVP_PKEY *key, struct span msg, struct err *e)
{
	if (!is_p256(key))
		return openssl_done(
		    err_set(e, E_INVAL, "the signing key is not P-256"));
	return sign_any(sig, key, EVP_sha256(), msg, e);
}

EVP_PKEY_CTX *pki_signing_new(EVP_PKEY *key)
{
	EVP_PKEY_CTX *ctx = is_p256(key) ? EVP_PKEY_CTX_new(key, NULL) : NULL;

	if (ctx != NULL && EVP_PKEY_sign_init(ctx) == 1)
		return ctx;
	EVP_PKEY_CTX_free(ctx);
	ERR_clear_error();
	return NULL;
}

enum code pki_sign_with(
    struct buf *sig, EVP_PKEY_CTX *signing, struct span msg, struct err *e)
{
	uint8_t sum[SHA256_LEN], out[CA_SIG_MAX];
	size_t len = sizeof(out);

	sha256_of(sum, msg);
	if (EVP_PKEY_sign(signing, out, &len, sum, sizeof(sum)) != 1 ||
	    len > sizeof(out))
		return openssl_fault(e, "could not sign");
	buf_add(sig, out, len);
	return openssl_done(buf_check(sig, e));
}

enum code pki_issuer_sign(
    struct buf *sig, EVP_PKEY *key, struct span msg, struct err *e)
{
	int family = EVP_PKEY_get_base_id(key);
	const EVP_MD *md = NULL;

	if (family == EVP_PKEY_EC || family == EVP_PKEY_RSA)
		md =
		    EVP_PKEY_get_bits(key) == 384 ? EVP_sha384() : EVP_sha256();
	return sign_any(sig, key, md, msg, e);
}
