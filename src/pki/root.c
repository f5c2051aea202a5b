/* root.c -- A root key's type, and its request to a corporate CA. */
#include "pki/root.h"

#include "ca/apply/upgrade.h"
#include "ca/model/words.h"
#include "pki/foreign/foreign.h"

uint32_t pki_key_kind(EVP_PKEY *key)
{
	struct buf spki = {0};
	uint32_t kind = pki_key_spki(&spki, key, NULL) == E_OK
			    ? ca_key_kind(buf_span(&spki))
			    : 0;

	buf_free(&spki);
	return kind;
}

enum code pki_root_key_check(EVP_PKEY *key, uint32_t level, struct err *e)
{
	const char *name = EVP_PKEY_get0_type_name(key);
	uint32_t kind = pki_key_kind(key);
	char word[WORDS_MAX], what[WORDS_MAX + 20];

	if ((kind & CA_ROOT_KINDS) == 0)
		return openssl_done(err_set(e, E_INVAL,
		    "the key (%s, %d bits) cannot be a root key: it must be "
		    "P-256 or P-384 with a named curve and an uncompressed "
		    "point, or RSA of 2048, 3072 or 4096 bits with the "
		    "exponent 65537",
		    name != NULL ? name : "unknown", EVP_PKEY_get_bits(key)));
	snprintf(what, sizeof(what), "a root key of type %s",
	    words_text(key_words, kind, word));
	return ca_level_check(level, ca_root_level(kind), what, e);
}

/* extensionRequest (RFC 2985 §5.4.2).  It names no Microsoft template, which
 * would conflict with the one that is given to certreq. */
static void put_attributes(struct buf *b, unsigned pathlen, struct span key_id)
{
	size_t attribute = der_begin(b), values;

	der_oid(b, OID_EXTENSION_REQUEST);
	values = der_begin(b);
	ext_ca_constraints(b, pathlen);
	ext_key_usage(b, KU_KEY_CERT_SIGN | KU_CRL_SIGN);
	ext_any_subject_key_id(b, key_id);
	der_end(b, values, DER_SEQUENCE);
	der_end(b, values, DER_SET);
	der_end(b, attribute, DER_SEQUENCE);
	der_end(b, attribute, DER_CONSTRUCTED_0);
}

enum code pki_ca_csr_make(struct buf *pem, EVP_PKEY *key, struct span subject,
    struct span key_id, unsigned pathlen, struct err *e)
{
	struct buf spki = {0}, info = {0}, der = {0};
	uint8_t usual[CA_KEY_ID_LEN];
	enum code rc = pki_key_spki(&spki, key, e);

	if (rc == E_OK)
		rc = pki_key_id(buf_span(&spki), usual, e);
	if (rc == E_OK) {
		der_u64(&info, DER_INTEGER, 0); /* RFC 2986 §4.1: v1 */
		buf_add_span(&info, subject);
		buf_add_span(&info, buf_span(&spki));
		put_attributes(&info, pathlen,
		    key_id.len > 0 ? key_id : span_of(usual, sizeof(usual)));
		der_end(&info, 0, DER_SEQUENCE);
		rc = cert_sign(
		    &der, &info, key, ca_key_kind(buf_span(&spki)), e);
	}
	if (rc == E_OK)
		rc = pki_pem_add(pem, "CERTIFICATE REQUEST", buf_span(&der), e);
	buf_free(&spki);
	buf_free(&info);
	buf_free(&der);
	return rc;
}

enum code pki_root_plan_like(
    struct pki_root_plan *p, EVP_PKEY *key, struct span cert, struct err *e)
{
	struct buf spki = {0};
	struct foreign_cert c;
	enum code rc =
	    foreign_cert_read(cert, &c)
		? pki_key_spki(&spki, key, e)
		: err_set(e, E_INVAL, "not an X.509 certificate in DER");

	if (rc == E_OK && !span_eq(buf_span(&spki), c.spki))
		rc = err_set(
		    e, E_NOTFOUND, "the certificate is for another key");
	buf_free(&spki);
	if (rc != E_OK)
		return rc;
	p->subject = c.subject;
	p->key_id = c.subject_key_id;
	return E_OK;
}

bool pki_root_has_key(struct span cert, const uint8_t key_id[CA_KEY_ID_LEN])
{
	struct ca_cert c;

	return ca_cert_read(cert, &c, NULL) == E_OK &&
	       span_eq(span_of(c.key_id, CA_KEY_ID_LEN),
		   span_of(key_id, CA_KEY_ID_LEN));
}
