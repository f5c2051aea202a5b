/* inventory.c -- Reads the facts that the inventory keeps of a certificate or a
 * CRL.  Certificates are stepped through here, because OpenSSL's d2i_X509
 * decodes the public key, which takes most of an import's time. */
#include "pki/foreign/inventory.h"

#include <string.h>

#include "base/network.h"
#include "ca/model/serial_sign.h"
#include "pki/internal.h"
#include "pki/x509/decode.h"

#define NAME_FLAGS (XN_FLAG_RFC2253 & ~(unsigned long)ASN1_STRFLGS_ESC_MSB)
#define REMOVE_FROM_CRL 8

static bool add_name(struct buf *out, const X509_NAME *name)
{
	BIO *text = BIO_new(BIO_s_mem());
	bool ok = name != NULL && text != NULL &&
		  X509_NAME_print_ex(text, name, 0, NAME_FLAGS) >= 0;
	char *p = NULL;
	long len = ok ? BIO_get_mem_data(text, &p) : 0;

	ok = ok && buf_add(out, p, (size_t)len);
	BIO_free(text);
	return ok;
}

/* ---- Certificates (RFC 5280 §4.1) ---- */

struct reading {
	struct inventory_item item;
	struct buf issuer, subject, names;
};

static void reading_free(struct reading *r)
{
	buf_free(&r->issuer);
	buf_free(&r->subject);
	buf_free(&r->names);
}

static bool take_name(struct span *tbs, struct buf *out)
{
	struct span content, whole;
	X509_NAME *name;
	bool ok;

	if (!der_take(tbs, DER_SEQUENCE, &content, &whole))
		return false;
	name = d2i_X509_NAME(NULL, &whole.p, (long)whole.len);
	ok = add_name(out, name);
	X509_NAME_free(name);
	return ok;
}

static bool take_time(struct span *validity, uint64_t *out_s)
{
	struct span content, whole;
	ASN1_TIME *t;
	bool ok;

	if (!der_take(validity, DER_UTC_TIME, &content, &whole) &&
	    !der_take(validity, DER_GENERALIZED_TIME, &content, &whole))
		return false;
	t = d2i_ASN1_TIME(NULL, &whole.p, (long)whole.len);
	ok = pki_time_read(t, out_s);
	ASN1_TIME_free(t);
	return ok;
}

/* A name is one line, whatever it holds. */
static void add_line(struct buf *out, struct span text)
{
	for (size_t i = 0; i < text.len; i++)
		buf_add_u8(out, text.p[i] < ' ' ? '?' : text.p[i]);
	buf_add_u8(out, '\n');
}

static void add_address(struct buf *out, struct span ip)
{
	char text[48];

	if (ip.len == 4 || ip.len == 16)
		add_line(out, span_str(octets_text(ip, text)));
}

static void add_alt_name(struct buf *out, const GENERAL_NAME *n)
{
	if (n->type == GEN_DNS || n->type == GEN_URI || n->type == GEN_EMAIL)
		add_line(out, pki_string_span(n->d.ia5));
	else if (n->type == GEN_IPADD)
		add_address(out, pki_string_span(n->d.iPAddress));
	else if (n->type == GEN_OTHERNAME &&
		 n->d.otherName->value->type == V_ASN1_UTF8STRING)
		add_line(out, /* a Windows user principal name, for example */
		    pki_string_span(n->d.otherName->value->value.utf8string));
}

/* A value that cannot be read only makes the certificate harder to find. */
static void read_extension(struct reading *r, struct span oid, struct span v)
{
	struct span all;

	if (span_eq(oid, der_oid_bytes(OID_SUBJECT_ALT_NAME))) {
		GENERAL_NAMES *names =
		    d2i_GENERAL_NAMES(NULL, &v.p, (long)v.len);

		for (int i = 0; i < sk_GENERAL_NAME_num(names); i++)
			add_alt_name(
			    &r->names, sk_GENERAL_NAME_value(names, i));
		GENERAL_NAMES_free(names);
	} else if (span_eq(oid, der_oid_bytes(OID_AUTHORITY_KEY_ID)) &&
		   der_take(&v, DER_SEQUENCE, &all, NULL)) {
		(void)der_take(&all, DER_CONTEXT_0, &r->item.key_id, NULL);
	}
}

static bool read_extensions(struct reading *r, struct span tbs)
{
	struct span outer, list, ext, oid, value;

	(void)der_take(&tbs, DER_CONTEXT_0 + 1, &outer, NULL); /* unique ids */
	(void)der_take(&tbs, DER_CONTEXT_0 + 2, &outer, NULL);
	if (tbs.len == 0)
		return true;
	if (!der_take(&tbs, DER_CONSTRUCTED_0 + 3, &outer, NULL) ||
	    !der_take(&outer, DER_SEQUENCE, &list, NULL))
		return false;
	while (list.len > 0) {
		if (!der_take(&list, DER_SEQUENCE, &ext, NULL) ||
		    !der_take(&ext, DER_OID, &oid, NULL))
			return false;
		(void)der_take(&ext, DER_BOOLEAN, &value, NULL);
		if (!der_take(&ext, DER_OCTET_STRING, &value, NULL))
			return false;
		read_extension(r, oid, value);
	}
	return true;
}

static bool read_cert(struct reading *r, struct span der)
{
	struct span all, tbs, validity, skipped;

	if (!der_take(&der, DER_SEQUENCE, &all, NULL) || der.len != 0 ||
	    !der_take(&all, DER_SEQUENCE, &tbs, NULL) ||
	    !der_take(&all, DER_SEQUENCE, &skipped, NULL) ||
	    !der_take(&all, DER_BIT_STRING, &skipped, NULL))
		return false;
	(void)der_take(&tbs, DER_CONSTRUCTED_0, &skipped, NULL); /* version */
	return der_take(&tbs, DER_INTEGER, &r->item.serial, NULL) &&
	       r->item.serial.len > 0 &&
	       der_take(&tbs, DER_SEQUENCE, &skipped, NULL) &&
	       take_name(&tbs, &r->issuer) &&
	       der_take(&tbs, DER_SEQUENCE, &validity, NULL) &&
	       take_time(&validity, &r->item.from_s) &&
	       take_time(&validity, &r->item.until_s) &&
	       take_name(&tbs, &r->subject) &&
	       der_take(&tbs, DER_SEQUENCE, &skipped, NULL) &&
	       read_extensions(r, tbs);
}

enum code pki_inventory_cert(
    struct buf *items, struct span der, struct span notes, struct err *e)
{
	struct reading r = {
	    .item = {.kind = INVENTORY_CERT, .notes = notes, .der = der}};
	enum code rc = read_cert(&r, der)
			   ? buf_check(&r.names, e)
			   : err_set(e, E_INVAL,
				 "it is not a well-formed X.509 certificate");

	serial_sign_set(&r.item, r.item.serial);
	r.item.issuer = buf_span(&r.issuer);
	r.item.subject = buf_span(&r.subject);
	r.item.names = buf_span(&r.names);
	if (rc == E_OK)
		rc = inventory_add(items, &r.item, e);
	reading_free(&r);
	return openssl_done(rc);
}

/* ---- CRLs (RFC 5280 §5) ---- */

/* Partitions of one CA's CRL differ in their issuingDistributionPoint. */
static enum code read_scope(
    X509_CRL *crl, uint8_t hash[SHA256_LEN], struct span *scope, struct err *e)
{
	int at =
	    X509_CRL_get_ext_by_NID(crl, NID_issuing_distribution_point, -1);
	ISSUING_DIST_POINT *point = X509_CRL_get_ext_d2i(
	    crl, NID_issuing_distribution_point, NULL, NULL);
	bool indirect = point != NULL && point->indirectCRL != 0;

	ISSUING_DIST_POINT_free(point);
	if (indirect || X509_CRL_get_ext_by_NID(crl, NID_delta_crl, -1) >= 0)
		return err_set(e, E_INVAL,
		    "it is %s CRL; import the CA's own complete CRL instead",
		    indirect ? "an indirect" : "a delta");
	if (at < 0)
		return E_OK;
	sha256_of(hash, pki_string_span(X509_EXTENSION_get_data(
			    X509_CRL_get_ext(crl, at))));
	*scope = span_of(hash, SHA256_LEN);
	return E_OK;
}

static enum code add_entry(struct buf *items, const X509_REVOKED *entry,
    const struct inventory_item *crl, struct err *e)
{
	struct inventory_item it = {.kind = INVENTORY_REVOKED,
	    .issuer = crl->issuer,
	    .key_id = crl->key_id};
	ASN1_ENUMERATED *code =
	    X509_REVOKED_get_ext_d2i(entry, NID_crl_reason, NULL, NULL);
	long reason = code == NULL ? 0 : ASN1_ENUMERATED_get(code);
	uint8_t *der = NULL;
	/* In DER, because OpenSSL holds a negative serial as its magnitude. */
	int len = i2d_ASN1_INTEGER(X509_REVOKED_get0_serialNumber(entry), &der);
	struct span serial = span_of(der, len > 0 ? (size_t)len : 0);
	enum code rc = E_OK;

	if (!der_take(&serial, DER_INTEGER, &it.serial, NULL) ||
	    !pki_time_read(
		X509_REVOKED_get0_revocationDate(entry), &it.from_s) ||
	    reason < 0 || reason > UINT8_MAX)
		rc = err_set(e, E_INVAL, "one of its entries is malformed");
	serial_sign_set(&it, it.serial);
	it.reason = (uint8_t)reason;
	if (reason == INVENTORY_HOLD) {
		it.until_s = crl->from_s;
		it.scope = crl->scope;
	}
	if (rc == E_OK && reason != REMOVE_FROM_CRL)
		rc = inventory_add(items, &it, e);
	ASN1_ENUMERATED_free(code);
	OPENSSL_free(der);
	return rc;
}

static enum code add_crl(struct buf *items, X509_CRL *crl, struct span issuer,
    X509 *signer, struct err *e)
{
	STACK_OF(X509_REVOKED) *entries = X509_CRL_get_REVOKED(crl);
	struct inventory_item it = {.kind = INVENTORY_CRL,
	    .issuer = issuer,
	    .key_id = pki_string_span(X509_get0_subject_key_id(signer))};
	uint8_t scope[SHA256_LEN];
	enum code rc = read_scope(crl, scope, &it.scope, e);

	if (rc == E_OK &&
	    !pki_time_read(X509_CRL_get0_lastUpdate(crl), &it.from_s))
		rc = err_set(e, E_INVAL, "its thisUpdate is malformed");
	(void)pki_time_read(X509_CRL_get0_nextUpdate(crl), &it.until_s);
	for (int i = 0; rc == E_OK && i < sk_X509_REVOKED_num(entries); i++)
		rc =
		    add_entry(items, sk_X509_REVOKED_value(entries, i), &it, e);
	return rc == E_OK ? inventory_add(items, &it, e) : rc;
}

enum code pki_inventory_crl(struct buf *items, struct span der,
    struct crl_signers *signers, struct err *e)
{
	X509_CRL *crl = d2i_X509_CRL(NULL, &der.p, (long)der.len);
	struct buf issuer = {0};
	X509 *signer = NULL;
	enum code rc = E_INVAL;

	if (crl == NULL || !add_name(&issuer, X509_CRL_get_issuer(crl)))
		err_set(e, rc, "it is not a well-formed CRL");
	else
		signer = crl_signers_find(signers, crl, buf_span(&issuer), e);
	if (signer != NULL)
		rc = add_crl(items, crl, buf_span(&issuer), signer, e);
	X509_CRL_free(crl);
	buf_free(&issuer);
	return openssl_done(rc);
}

bool pki_inventory_issuer_crl(struct span crl, struct span issuer,
    struct ca_crl *out, struct span *tbs, struct err *why)
{
	struct signed_parts parts;
	struct pki_crl_facts f;

	if (pki_crl_read(crl, issuer, SPAN_EMPTY, &f, why) != E_OK ||
	    !signed_split(crl, &parts))
		return false;
	out->number = f.number;
	out->this_s = f.this_s;
	out->next_s = f.next_s;
	out->entries = f.entries;
	out->signature = parts.signature;
	*tbs = parts.whole;
	if (f.number == 0)
		err_set(why, E_INVAL, "its CRL number is 0");
	return f.number != 0;
}
