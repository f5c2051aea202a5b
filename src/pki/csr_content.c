/* csr_content.c -- What a certificate request asks for: its subject, and the
 * extensions among its attributes (RFC 2986 §4.1). */
#include "pki/internal.h"

#include <stdio.h>
#include <string.h>

#include "base/shown.h"
#include "base/text.h"
#include "ca/model/subject.h"
#include "pki/x509/decode.h"

#define OID_TEXT_MAX 64

/* Its name if OpenSSL knows one, else its numbers. */
static const char *oid_text(char out[OID_TEXT_MAX], const ASN1_OBJECT *oid)
{
	int nid = OBJ_obj2nid(oid);

	if (nid != NID_undef)
		snprintf(out, OID_TEXT_MAX, "%s", OBJ_nid2sn(nid));
	else if (OBJ_obj2txt(out, OID_TEXT_MAX, oid, 1) <= 0)
		snprintf(out, OID_TEXT_MAX, "(unreadable)");
	return out;
}

/* Only the first is kept. */
static void note_extra(struct buf *extra, const char *what, const char *which)
{
	if (extra->len == 0)
		buf_printf(extra,
		    "the request has the %s %s, which no profile allows", what,
		    which);
}

/* ---- The subject ---- */

static enum subject_type type_of(const ASN1_OBJECT *oid)
{
	switch (OBJ_obj2nid(oid)) {
	case NID_countryName: return SUBJECT_C;
	case NID_stateOrProvinceName: return SUBJECT_ST;
	case NID_localityName: return SUBJECT_L;
	case NID_organizationName: return SUBJECT_O;
	case NID_organizationalUnitName: return SUBJECT_OU;
	case NID_commonName: return SUBJECT_CN;
	case NID_pkcs9_emailAddress: return SUBJECT_EMAIL;
	default: return SUBJECT_TYPES;
	}
}

/* value is UTF-8, and ours to change. */
static void take_value(
    struct pki_csr *out, enum subject_type t, uint8_t *value, size_t len)
{
	uint8_t *at = t == SUBJECT_EMAIL ? memchr(value, '@', len) : NULL;
	struct err why;

	if (at != NULL)
		text_lower(at, len - (size_t)(at - value));
	if (t == SUBJECT_CN) {
		buf_clear(&out->common_name);
		buf_add(&out->common_name, value, len);
	}
	if (subject_value_check(t, span_of(value, len), &why) == E_OK)
		subject_add_line(&out->subject, t, span_of(value, len));
	else if (out->extra_field.len == 0)
		buf_add_str(&out->extra_field, why.text);
}

/* In any string type.  An empty value asks for nothing: Go's clients send one
 * for each field that is not set. */
static enum code take_field(
    const X509_NAME_ENTRY *field, struct pki_csr *out, struct err *e)
{
	const ASN1_OBJECT *oid = X509_NAME_ENTRY_get_object(field);
	enum subject_type t = type_of(oid);
	char name[OID_TEXT_MAX];
	uint8_t *value = NULL;
	int len = ASN1_STRING_to_UTF8(&value, X509_NAME_ENTRY_get_data(field));

	if (len < 0 && t == SUBJECT_CN)
		return err_set(e, E_INVAL, "its common name is not a string");
	if (len < 0 || (len > 0 && t == SUBJECT_TYPES))
		note_extra(
		    &out->extra_field, "subject field", oid_text(name, oid));
	else if (len > 0)
		take_value(out, t, value, (size_t)len);
	OPENSSL_free(value);
	return E_OK;
}

enum code csr_take_subject(struct span der, struct pki_csr *out, struct err *e)
{
	X509_NAME *name = d2i_X509_NAME(NULL, &der.p, (long)der.len);
	enum code rc = E_OK;

	if (name == NULL)
		return err_set(e, E_INVAL,
		    "its subject is malformed, or a field of it is not valid "
		    "in its string type");
	for (int i = 0; rc == E_OK && i < X509_NAME_entry_count(name); i++)
		rc = take_field(X509_NAME_get_entry(name, i), out, e);
	X509_NAME_free(name);
	return out->common_name.failed || out->subject.failed ||
		       out->extra_field.failed
		   ? err_nomem(e)
		   : rc;
}

void pki_csr_clear_subject(struct pki_csr *c)
{
	buf_clear(&c->common_name);
	buf_clear(&c->subject);
	buf_clear(&c->extra_field);
}

/* ---- Alternative names ---- */

static enum code take_uri(struct span uri, struct pki_csr *out, struct err *e)
{
	if (uri.len == 0 || memchr(uri.p, 0, uri.len) != NULL)
		return err_set(
		    e, E_INVAL, "its URI name is empty or holds a NUL");
	if (out->uri.len > 0) {
		out->many_uris = true;
		return E_OK;
	}
	buf_add_span(&out->uri, uri);
	return buf_check(&out->uri, e);
}

static bool fits_a_list(struct span name)
{
	return name.len > 0 && memchr(name.p, ',', name.len) == NULL;
}

static enum code take_dns(struct span name, struct pki_csr *out, struct err *e)
{
	char shown[TEXT_SHOWN_MAX];

	if (!fits_a_list(name))
		return err_set(e, E_INVAL,
		    "a DNS name in it is empty or holds a comma: \"%s\"",
		    text_shown(shown, name));
	if (out->dns.len > 0)
		buf_add_str(&out->dns, ",");
	buf_add_span(&out->dns, name);
	return buf_check(&out->dns, e);
}

void pki_csr_add_ip(struct pki_csr *c, struct span octets)
{
	buf_add_u8(&c->ip, (uint8_t)octets.len);
	buf_add_span(&c->ip, octets);
}

static enum code take_ip(struct span octets, struct pki_csr *out, struct err *e)
{
	if (octets.len != 4 && octets.len != 16)
		return err_set(
		    e, E_INVAL, "an address in it has %zu octets", octets.len);
	pki_csr_add_ip(out, octets);
	return buf_check(&out->ip, e);
}

void pki_csr_add_other(struct pki_csr *c, const char *what)
{
	if (!c->other_names)
		snprintf(c->other_name, sizeof(c->other_name), "%s", what);
	c->other_names = true;
}

void pki_csr_add_email(struct pki_csr *c, struct span address)
{
	if (!fits_a_list(address)) {
		pki_csr_add_other(
		    c, "an email address that is empty or holds a comma");
		return;
	}
	buf_add_str(&c->emails, c->emails.len > 0 ? "," : "");
	buf_add_span(&c->emails, address);
}

static void take_other(const GENERAL_NAME *n, struct pki_csr *out)
{
	char oid[OID_TEXT_MAX], what[sizeof(out->other_name)];

	if (n->type == GEN_OTHERNAME)
		snprintf(what, sizeof(what), "the otherName %.40s",
		    oid_text(oid, n->d.otherName->type_id));
	else
		snprintf(what, sizeof(what), "%s",
		    n->type == GEN_DIRNAME ? "a directoryName"
		    : n->type == GEN_RID   ? "a registeredID"
		    : n->type == GEN_X400  ? "an x400Address"
					   : "an ediPartyName");
	pki_csr_add_other(out, what);
}

static enum code take_alt_name(
    const GENERAL_NAME *n, struct pki_csr *out, struct err *e)
{
	switch (n->type) {
	case GEN_URI: return take_uri(pki_string_span(n->d.ia5), out, e);
	case GEN_DNS: return take_dns(pki_string_span(n->d.ia5), out, e);
	case GEN_IPADD: return take_ip(pki_string_span(n->d.iPAddress), out, e);
	case GEN_EMAIL:
		pki_csr_add_email(out, pki_string_span(n->d.ia5));
		return buf_check(&out->emails, e);
	default: take_other(n, out); return E_OK;
	}
}

static enum code take_alt_names(
    const STACK_OF(X509_EXTENSION) * exts, struct pki_csr *out, struct err *e)
{
	int found = -1;
	GENERAL_NAMES *names =
	    X509V3_get_d2i(exts, NID_subject_alt_name, &found, NULL);
	enum code rc = E_OK;

	if (names == NULL && found != -1)
		return err_set(
		    e, E_INVAL, "its alternative names are malformed");
	for (int i = 0; rc == E_OK && i < sk_GENERAL_NAME_num(names); i++)
		rc = take_alt_name(sk_GENERAL_NAME_value(names, i), out, e);
	sk_GENERAL_NAME_pop_free(names, GENERAL_NAME_free);
	return rc;
}

/* ---- Usages ---- */

/* NULL if the request has no such extension, or none that can be read. */
static void *value_of(
    const STACK_OF(X509_EXTENSION) * exts, int nid, struct pki_csr *out)
{
	int found = -1;
	void *value = X509V3_get_d2i(exts, nid, &found, NULL);

	if (value == NULL && found != -1)
		note_extra(&out->extra, "malformed or repeated extension",
		    OBJ_nid2sn(nid));
	return value;
}

static void take_purpose(const ASN1_OBJECT *oid, struct pki_csr *out)
{
	switch (OBJ_obj2nid(oid)) {
	case NID_server_auth: out->usages |= CA_USAGE_SERVER; break;
	case NID_client_auth: out->usages |= CA_USAGE_CLIENT; break;
	case NID_email_protect: out->usages |= CA_USAGE_EMAIL; break;
	case NID_OCSP_sign: out->usages |= CA_USAGE_OCSP; break;
	default:
		if (!out->other_usages)
			oid_text(out->other_usage, oid);
		out->other_usages = true;
	}
}

static void take_usages(
    const STACK_OF(X509_EXTENSION) * exts, struct pki_csr *out)
{
	static const char *const beyond[] = {
	    "keyCertSign", "cRLSign", "encipherOnly", "decipherOnly"};
	EXTENDED_KEY_USAGE *purposes = value_of(exts, NID_ext_key_usage, out);
	BASIC_CONSTRAINTS *basic = value_of(exts, NID_basic_constraints, out);
	ASN1_BIT_STRING *bits = value_of(exts, NID_key_usage, out);

	for (int i = 0; i < sk_ASN1_OBJECT_num(purposes); i++)
		take_purpose(sk_ASN1_OBJECT_value(purposes, i), out);
	/* cert-manager says isCA by keyCertSign alone. */
	if ((basic != NULL && basic->ca != 0) ||
	    (bits != NULL && ASN1_BIT_STRING_get_bit(bits, CA_KEY_USAGES) != 0))
		out->usages |= CA_USAGE_CA;
	for (int i = 0; bits != NULL && i < CA_KEY_USAGES + 4; i++) {
		if (ASN1_BIT_STRING_get_bit(bits, i) == 0)
			continue;
		if (i < CA_KEY_USAGES)
			out->key_usages |= 1U << i;
		else
			note_extra(&out->extra, "key usage",
			    beyond[i - CA_KEY_USAGES]);
	}
	EXTENDED_KEY_USAGE_free(purposes);
	BASIC_CONSTRAINTS_free(basic);
	ASN1_BIT_STRING_free(bits);
}

/* ---- Extensions ---- */

/* Those read above, and those that tools add unasked and that grant nothing. */
static bool is_expected(const ASN1_OBJECT *oid)
{
	static const char *const of_windows[] = {
	    "1.3.6.1.4.1.311.20.2",  /* template name */
	    "1.3.6.1.4.1.311.21.7",  /* template */
	    "1.3.6.1.4.1.311.21.10", /* repeats the extended key usages */
	};
	char text[OID_TEXT_MAX] = "";

	switch (OBJ_obj2nid(oid)) {
	case NID_subject_alt_name:
	case NID_ext_key_usage:
	case NID_basic_constraints:
	case NID_key_usage:
	case NID_subject_key_identifier:
	case NID_SMIMECapabilities:
	case NID_netscape_comment: return true;
	default: (void)OBJ_obj2txt(text, sizeof(text), oid, 1);
	}
	for (size_t i = 0; i < sizeof(of_windows) / sizeof(*of_windows); i++)
		if (strcmp(text, of_windows[i]) == 0)
			return true;
	return false;
}

/* RFC 2985 §5.4.2 */
static enum code take_extensions(
    struct span der, struct pki_csr *out, struct err *e)
{
	const uint8_t *p = der.p;
	STACK_OF(X509_EXTENSION) *exts =
	    d2i_X509_EXTENSIONS(NULL, &p, (long)der.len);
	char name[OID_TEXT_MAX];
	enum code rc = exts == NULL || p != der.p + der.len
			   ? err_set(e, E_INVAL, "its extensions are malformed")
			   : take_alt_names(exts, out, e);

	take_usages(exts, out);
	for (int i = 0; i < sk_X509_EXTENSION_num(exts); i++) {
		const ASN1_OBJECT *oid =
		    X509_EXTENSION_get_object(sk_X509_EXTENSION_value(exts, i));

		if (!is_expected(oid))
			note_extra(
			    &out->extra, "extension", oid_text(name, oid));
	}
	sk_X509_EXTENSION_pop_free(exts, X509_EXTENSION_free);
	return rc == E_OK ? buf_check(&out->extra, e) : rc;
}

/* What we do not look into is well formed at least. */
static bool is_attribute(struct span der)
{
	X509_ATTRIBUTE *a = d2i_X509_ATTRIBUTE(NULL, &der.p, (long)der.len);

	X509_ATTRIBUTE_free(a);
	return a != NULL;
}

/* Extensions come in PKCS #9's extensionRequest, in Microsoft's attribute for
 * the same, or in both.  Each has one value. */
enum code csr_take_attributes(
    struct span attributes, struct pki_csr *out, struct err *e)
{
	static const char microsoft[] =
	    "\x2b\x06\x01\x04\x01\x82\x37\x02\x01\x0e";
	struct span one, whole, type, values, skip, exts[2] = {{0}, {0}};
	enum code rc = E_OK;

	while (attributes.len > 0) {
		struct span *into;

		if (!der_take(&attributes, DER_SEQUENCE, &one, &whole) ||
		    !der_take(&one, DER_OID, &type, NULL) ||
		    !der_take(&one, DER_SET, &values, NULL) || one.len != 0 ||
		    !is_attribute(whole))
			return err_set(
			    e, E_INVAL, "its attributes are malformed");
		if (span_eq(type, der_oid_bytes(OID_EXTENSION_REQUEST)))
			into = &exts[0];
		else if (span_eq_str(type, microsoft))
			into = &exts[1];
		else
			continue;
		if (into->len > 0 ||
		    !der_take(&values, DER_SEQUENCE, &skip, into) ||
		    values.len != 0)
			return err_set(
			    e, E_INVAL, "its extensions are malformed");
	}
	if (exts[0].len > 0)
		rc = take_extensions(exts[0], out, e);
	if (rc == E_OK && exts[1].len > 0 && !span_eq(exts[0], exts[1]))
		rc = take_extensions(exts[1], out, e);
	return rc;
}
