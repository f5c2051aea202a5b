#include "company.h"

#include <openssl/rsa.h>

static X509_EXTENSION *extension_of(
    X509 *issuer, X509 *subject, const char *name, const char *value)
{
	X509V3_CTX ctx;
	X509_EXTENSION *x;

	X509V3_set_ctx(&ctx, issuer, subject, NULL, NULL, 0);
	x = X509V3_EXT_nconf(NULL, &ctx, name, value);
	assert_non_null(x);
	return x;
}

static void extend(X509 *to, X509 *by, const char *name, const char *value)
{
	X509_EXTENSION *x = extension_of(by, to, name, value);

	assert_true(X509_add_ext(to, x, -1));
	X509_EXTENSION_free(x);
}

static const char *digest_for(const EVP_PKEY *key, const char *wanted)
{
	if (EVP_PKEY_is_a(key, "ED25519"))
		return NULL;
	return wanted != NULL ? wanted : "SHA256";
}

static EVP_MD_CTX *signing(EVP_PKEY *key, const char *digest, int salt)
{
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	EVP_PKEY_CTX *of_key;

	assert_true(EVP_DigestSignInit_ex(
	    ctx, &of_key, digest_for(key, digest), NULL, NULL, key, NULL));
	if (salt != 0) {
		assert_true(EVP_PKEY_CTX_set_rsa_padding(
				of_key, RSA_PKCS1_PSS_PADDING) > 0);
		assert_true(EVP_PKEY_CTX_set_rsa_pss_saltlen(of_key, salt) > 0);
	}
	return ctx;
}

static void keep_der(struct buf *out, uint8_t *der, int len)
{
	buf_clear(out);
	assert_true(len > 0 && buf_add(out, der, (size_t)len));
	OPENSSL_free(der);
}

void company_ca_set(struct company_ca *ca, const char *name, const char *value)
{
	int at = X509_get_ext_by_NID(ca->x509, OBJ_txt2nid(name), -1);

	if (at >= 0)
		X509_EXTENSION_free(X509_delete_ext(ca->x509, at));
	if (value != NULL)
		extend(ca->x509, ca->x509, name, value);
}

void company_ca_sign(struct company_ca *ca, const struct company_ca *by,
    const char *digest, int salt)
{
	EVP_MD_CTX *ctx = signing(by->key, digest, salt);
	uint8_t *der = NULL;
	int len;

	assert_true(X509_sign_ctx(ca->x509, ctx) > 0);
	EVP_MD_CTX_free(ctx);
	len = i2d_X509(ca->x509, &der);
	keep_der(&ca->cert, der, len);
}

void company_ca_make(struct company_ca *out, EVP_PKEY *key, const char *name,
    long serial, const struct company_ca *by, const char *const *extensions)
{
	X509 *x = X509_new(), *above = by != NULL ? by->x509 : x;

	*out = (struct company_ca){.key = key, .x509 = x};
	X509_set_version(x, X509_VERSION_3);
	ASN1_INTEGER_set(X509_get_serialNumber(x), serial);
	X509_NAME_add_entry_by_txt(X509_get_subject_name(x), "CN",
	    MBSTRING_UTF8, (const uint8_t *)name, -1, -1, 0);
	X509_set_issuer_name(x, X509_get_subject_name(above));
	ASN1_TIME_set(X509_getm_notBefore(x), NOW_S - 86400);
	ASN1_TIME_set(X509_getm_notAfter(x), NOW_S + 730 * 86400ULL);
	X509_set_pubkey(x, key);
	extend(x, above, "basicConstraints", "critical,CA:TRUE");
	extend(x, above, "subjectKeyIdentifier", "hash");
	for (; extensions != NULL && extensions[0] != NULL; extensions += 2)
		extend(x, above, extensions[0], extensions[1]);
	company_ca_sign(out, by != NULL ? by : out, NULL, 0);
}

void company_ca_free(struct company_ca *ca)
{
	EVP_PKEY_free(ca->key);
	X509_free(ca->x509);
	buf_free(&ca->cert);
}

static void add_entry(X509_CRL *crl, const struct company_crl *c, long serial)
{
	X509_REVOKED *r = X509_REVOKED_new();
	ASN1_INTEGER *n = ASN1_INTEGER_new();
	ASN1_ENUMERATED *reason = ASN1_ENUMERATED_new();
	ASN1_TIME *when = ASN1_TIME_set(NULL, (time_t)c->this_s - 1);

	ASN1_INTEGER_set(n, serial);
	ASN1_ENUMERATED_set(reason, c->reason);
	X509_REVOKED_set_serialNumber(r, n);
	X509_REVOKED_set_revocationDate(r, when);
	if (c->reason != 0)
		X509_REVOKED_add1_ext_i2d(r, NID_crl_reason, reason, 0, 0);
	if (c->entry_extension[0] != NULL) {
		X509_EXTENSION *x = extension_of(
		    NULL, NULL, c->entry_extension[0], c->entry_extension[1]);

		X509_REVOKED_add_ext(r, x, -1);
		X509_EXTENSION_free(x);
	}
	X509_CRL_add0_revoked(crl, r);
	ASN1_INTEGER_free(n);
	ASN1_ENUMERATED_free(reason);
	ASN1_TIME_free(when);
}

static void extend_crl(
    X509_CRL *crl, X509 *ca, const char *name, const char *value)
{
	X509_EXTENSION *x = extension_of(ca, NULL, name, value);

	assert_true(X509_CRL_add_ext(crl, x, -1));
	X509_EXTENSION_free(x);
}

static void add_extensions(X509_CRL *crl, X509 *ca, const struct company_crl *c)
{
	ASN1_INTEGER *n = ASN1_INTEGER_new();
	const char *other = c->extension[0];

	X509_CRL_set_version(crl, X509_CRL_VERSION_2);
	if (other == NULL || strcmp(other, "authorityKeyIdentifier") != 0)
		extend_crl(crl, ca, "authorityKeyIdentifier", "keyid");
	ASN1_INTEGER_set(n, c->number);
	if (c->number != 0)
		X509_CRL_add1_ext_i2d(crl, NID_crl_number, n, 0, 0);
	ASN1_INTEGER_set(n, c->base);
	if (c->base != 0)
		X509_CRL_add1_ext_i2d(crl, NID_delta_crl, n, 1, 0);
	if (other != NULL)
		extend_crl(crl, ca, other, c->extension[1]);
	ASN1_INTEGER_free(n);
}

void company_crl_make(
    struct buf *der, const struct company_ca *ca, const struct company_crl *c)
{
	EVP_MD_CTX *ctx = signing(ca->key, c->digest, c->salt);
	ASN1_TIME *when = ASN1_TIME_set(NULL, (time_t)c->this_s);
	X509_CRL *crl = X509_CRL_new();
	uint8_t *bytes = NULL;
	int len;

	X509_CRL_set_issuer_name(crl, X509_get_subject_name(ca->x509));
	X509_CRL_set1_lastUpdate(crl, when);
	if (c->next_s != 0)
		X509_CRL_set1_nextUpdate(
		    crl, ASN1_TIME_set(when, (time_t)c->next_s));
	for (size_t i = 0; i < c->serials_n; i++)
		add_entry(crl, c, c->serials[i]);
	if (!c->v1)
		add_extensions(crl, ca->x509, c);
	assert_true(X509_CRL_sign_ctx(crl, ctx) > 0);
	len = i2d_X509_CRL(crl, &bytes);
	keep_der(der, bytes, len);
	X509_CRL_free(crl);
	ASN1_TIME_free(when);
	EVP_MD_CTX_free(ctx);
}
