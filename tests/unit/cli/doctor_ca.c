/* Roots, CRLs and servers' certificates for the tests of `quorate doctor`. */
#include "doctor_ca.h"

#include <openssl/x509v3.h>

void doctor_ca_new(struct doctor_ca *ca)
{
	*ca = (struct doctor_ca){0};
	MUST(pki_key_new(CA_KEY_P256, &ca->key, &err));
	MUST(pki_root_make(&ca->der, ca->key, span_str("corp.example"),
	    DOCTOR_NOW_S - 30 * DOCTOR_DAY_S, &err));
	MUST(pki_pem_add(&ca->pem, "CERTIFICATE", buf_span(&ca->der), &err));
}

void doctor_ca_free(struct doctor_ca *ca)
{
	EVP_PKEY_free(ca->key);
	buf_free(&ca->der);
	buf_free(&ca->pem);
}

void doctor_ca_crl(
    struct buf *out, const struct doctor_ca *ca, uint64_t age_s, size_t revoked)
{
	struct buf tbs FREED = {0}, sig FREED = {0}, der FREED = {0};
	uint64_t this_s = DOCTOR_NOW_S - age_s;
	struct ca_revoked rows[8] = {0};

	for (size_t i = 0; i < revoked && i < ROWS(rows); i++) {
		rows[i].serial[0] = (uint8_t)(i + 1);
		rows[i].revoked_s = this_s;
	}
	MUST(pki_crl_tbs(&tbs, buf_span(&ca->der), this_s, this_s,
	    this_s + DOCTOR_DAY_S, rows, revoked, &err));
	MUST(pki_sign(&sig, ca->key, buf_span(&tbs), &err));
	MUST(pki_crl_der(&der, buf_span(&tbs), buf_span(&sig), &err));
	MUST(pki_pem_add(out, "X509 CRL", buf_span(&der), &err));
}

/* Without an extension, which it frees, the CRL is of version 1. */
static void add_old_crl(
    struct buf *out, const struct doctor_ca *signer, X509_EXTENSION *extension)
{
	ASN1_TIME *time = ASN1_TIME_set(NULL, DOCTOR_NOW_S);
	X509_NAME *name = X509_NAME_new();
	X509_CRL *crl = X509_CRL_new();
	uint8_t *der = NULL;
	int len;

	X509_NAME_add_entry_by_txt(
	    name, "CN", MBSTRING_ASC, (const uint8_t *)"old", -1, -1, 0);
	X509_CRL_set_issuer_name(crl, name);
	X509_CRL_set1_lastUpdate(crl, time);
	if (extension != NULL) {
		X509_CRL_set_version(crl, X509_CRL_VERSION_2);
		ASN1_TIME_set(time, DOCTOR_NOW_S + DOCTOR_DAY_S);
		X509_CRL_set1_nextUpdate(crl, time);
		X509_CRL_add_ext(crl, extension, -1);
		X509_EXTENSION_free(extension);
	}
	HOLDS(X509_CRL_sign(crl, signer->key, EVP_sha256()) > 0);
	len = i2d_X509_CRL(crl, &der);
	MUST(pki_pem_add(out, "X509 CRL", span_of(der, (size_t)len), &err));
	OPENSSL_free(der);
	X509_CRL_free(crl);
	X509_NAME_free(name);
	ASN1_TIME_free(time);
}

void doctor_ca_crl_v1(struct buf *out, const struct doctor_ca *signer)
{
	add_old_crl(out, signer, NULL);
}

void doctor_ca_crl_unnumbered(struct buf *out, const struct doctor_ca *signer)
{
	add_old_crl(out, signer,
	    X509V3_EXT_conf_nid(NULL, NULL, NID_issuer_alt_name, "DNS:old"));
}

static void add_extension(X509 *cert, X509 *issuer, int nid, const char *text)
{
	X509_EXTENSION *extension;
	X509V3_CTX ctx;

	X509V3_set_ctx(&ctx, issuer, cert, NULL, NULL, 0);
	extension = X509V3_EXT_conf_nid(NULL, &ctx, nid, text);
	HOLDS(extension != NULL && X509_add_ext(cert, extension, -1) == 1);
	X509_EXTENSION_free(extension);
}

void doctor_ca_server(struct buf *out, const struct doctor_ca *ca,
    uint64_t age_s, const char *host)
{
	const uint8_t *p = ca->der.p;
	X509 *root = d2i_X509(NULL, &p, (long)ca->der.len), *cert = X509_new();
	time_t from = (time_t)(DOCTOR_NOW_S - age_s);
	uint8_t *der = NULL;
	char name[300];
	int len;

	snprintf(name, sizeof(name), "DNS:%s", host);
	X509_set_version(cert, 2);
	X509_set_issuer_name(cert, X509_get_subject_name(root));
	X509_set_pubkey(cert, ca->key);
	ASN1_TIME_set(X509_getm_notBefore(cert), from);
	ASN1_TIME_set(X509_getm_notAfter(cert), from + DOCTOR_DAY_S);
	add_extension(cert, root, NID_subject_alt_name, name);
	add_extension(cert, root, NID_authority_key_identifier, "keyid");
	HOLDS(X509_sign(cert, ca->key, EVP_sha256()) > 0);
	len = i2d_X509(cert, &der);
	MUST(pki_pem_add(out, "CERTIFICATE", span_of(der, (size_t)len), &err));
	OPENSSL_free(der);
	X509_free(cert);
	X509_free(root);
}
