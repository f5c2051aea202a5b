/* dn.c -- Splits the text of a distinguished name.  OpenSSL chooses the string
 * types, checks the UTF-8 and the upper bounds, and encodes the result. */
#include "pki/dn.h"

#include <string.h>

#include "base/text.h"
#include "ca/model/oid.h"
#include "pki/internal.h"

#define TYPE_MAX 64

/* SN is missing on purpose: it is surname to OpenSSL and serialNumber to
 * EJBCA. */
static const struct {
	const char *name;
	int nid;
} types[] = {
    {"C", NID_countryName},
    {"ST", NID_stateOrProvinceName},
    {"S", NID_stateOrProvinceName},
    {"L", NID_localityName},
    {"O", NID_organizationName},
    {"OU", NID_organizationalUnitName},
    {"CN", NID_commonName},
    {"DC", NID_domainComponent},
    {"UID", NID_userId},
    {"street", NID_streetAddress},
    {"postalCode", NID_postalCode},
    {"title", NID_title},
    {"serialNumber", NID_serialNumber},
    {"dnQualifier", NID_dnQualifier},
    {"businessCategory", NID_businessCategory},
    {"organizationIdentifier", NID_organizationIdentifier},
    {"emailAddress", NID_pkcs9_emailAddress},
    {"email", NID_pkcs9_emailAddress},
    {"E", NID_pkcs9_emailAddress},
};

struct parser {
	struct span rest;
	bool slashes; /* openssl's form */
	X509_NAME *name;
	bool same_rdn; /* the last separator was a plus sign */
	bool ordered;  /* the order matters to the caller */
	bool labeled;  /* it began with openssl's "subject=" */
	bool forward;  /* the text is in the encoded order */
	bool spaced;   /* after its first separator, as openssl prints it */
	int first_nid, last_nid; /* of those with a depth */
	char type[TYPE_MAX + 1]; /* of the attribute being read */
	struct buf value;
};

static bool next_is(const struct parser *p, const char *set)
{
	return p->rest.len > 0 && p->rest.p[0] != 0 &&
	       strchr(set, p->rest.p[0]) != NULL;
}

static uint8_t take_byte(struct parser *p)
{
	uint8_t c = p->rest.p[0];

	p->rest = span_of(p->rest.p + 1, p->rest.len - 1);
	return c;
}

static void skip_spaces(struct parser *p)
{
	while (next_is(p, " "))
		(void)take_byte(p);
}

static bool value_ends(const struct parser *p)
{
	return p->rest.len == 0 || next_is(p, p->slashes ? "/+" : ",+");
}

/* ---- Types ---- */

static int nid_of(const char *type)
{
	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
		if (text_is(span_str(type), types[i].name))
			return types[i].nid;
	return NID_undef;
}

ASN1_OBJECT *oid_from_text(const char *text)
{
	return ca_is_oid(span_str(text)) ? OBJ_txt2obj(text, 1) : NULL;
}

/* Reads "TYPE =" into p->type. */
static bool take_type(struct parser *p)
{
	size_t n = 0;

	skip_spaces(p);
	while (n < TYPE_MAX && p->rest.len > 0 && p->rest.p[0] > ' ' &&
	       p->rest.p[0] <= '~' && !next_is(p, "=,/+"))
		p->type[n++] = (char)take_byte(p);
	p->type[n] = '\0';
	skip_spaces(p);
	return n > 0 && span_skip(&p->rest, "=");
}

static enum code type_object(
    const struct parser *p, ASN1_OBJECT **out, struct err *e)
{
	int nid = nid_of(p->type);

	*out = nid != NID_undef ? OBJ_nid2obj(nid) : oid_from_text(p->type);
	if (*out == NULL)
		return err_set(e, E_INVAL,
		    "\"%s\" is not a known attribute; use CN, O, OU, C, ST, L, "
		    "DC, serialNumber, emailAddress or a dotted OID",
		    p->type);
	return E_OK;
}

/* ---- Values ---- */

static bool take_hex_pair(struct parser *p)
{
	char digits[3];
	uint8_t byte;

	if (p->rest.len < 2 ||
	    !span_copy(digits, sizeof(digits), span_of(p->rest.p, 2)) ||
	    hex_decode(&byte, 1, digits, NULL) != E_OK)
		return false;
	p->rest = span_of(p->rest.p + 2, p->rest.len - 2);
	buf_add_u8(&p->value, byte);
	return true;
}

/* What follows a backslash: RFC 4514 §3, or \xC3 as openssl prints it. */
static enum code take_escape(struct parser *p, struct err *e)
{
	if (next_is(p, "\\\"+,;<>#= /")) {
		buf_add_u8(&p->value, take_byte(p));
		return E_OK;
	}
	if ((!p->slashes || span_skip(&p->rest, "x")) && take_hex_pair(p))
		return E_OK;
	return err_set(e, E_INVAL,
	    "the value of %s has a backslash that escapes nothing; write \\\\ "
	    "for a backslash",
	    p->type);
}

/* "O=Corp/CN=Mesh" is valid RFC 4514, but is not meant as one attribute. */
static bool at_other_separator(const struct parser *p)
{
	struct parser ahead = {.rest = p->rest};

	if (!next_is(p, p->slashes ? ",;" : "/;"))
		return false;
	(void)take_byte(&ahead);
	return take_type(&ahead) && nid_of(ahead.type) != NID_undef;
}

static enum code take_plain(struct parser *p, struct err *e)
{
	size_t kept = 0; /* without unescaped spaces at the end */
	enum code rc = E_OK;

	while (rc == E_OK && !value_ends(p)) {
		uint8_t c = p->rest.p[0];

		if (at_other_separator(p))
			return err_set(e, E_INVAL,
			    "the value of %s seems to hold another attribute "
			    "after \"%c\"; write CN=Name,O=Org or "
			    "/O=Org/CN=Name, or escape it as \\%c",
			    p->type, c, c);
		if (take_byte(p) == '\\')
			rc = take_escape(p, e);
		else
			buf_add_u8(&p->value, c);
		if (c != ' ')
			kept = p->value.len;
	}
	p->value.len = kept;
	return rc;
}

/* RFC 1779 §2.3, which Windows and openssl still print. */
static enum code take_quoted(struct parser *p, struct err *e)
{
	enum code rc = E_OK;

	while (rc == E_OK && p->rest.len > 0 && !next_is(p, "\"")) {
		uint8_t c = take_byte(p);

		if (c == '\\')
			rc = take_escape(p, e);
		else
			buf_add_u8(&p->value, c);
	}
	if (rc == E_OK && !span_skip(&p->rest, "\""))
		return err_set(e, E_INVAL,
		    "the value of %s lacks its closing quote", p->type);
	return rc;
}

/* RFC 4514 §2.4: the DER of a string, which is taken for its text. */
static enum code take_encoded(struct parser *p, struct err *e)
{
	const uint8_t *at;
	uint8_t *text = NULL;
	ASN1_STRING *s = NULL;
	int len = -1;

	while (take_hex_pair(p))
		continue;
	at = p->value.p;
	if (p->value.len > 0)
		s = d2i_ASN1_PRINTABLE(NULL, &at, (long)p->value.len);
	if (s != NULL && at == p->value.p + p->value.len)
		len = ASN1_STRING_to_UTF8(&text, s);
	p->value.len = 0;
	if (len > 0)
		buf_add(&p->value, text, (size_t)len);
	OPENSSL_free(text);
	ASN1_STRING_free(s);
	return len >= 0 ? E_OK
			: err_set(e, E_INVAL,
			      "the value of %s begins with # and is not a DER "
			      "string in hexadecimal; write \\# for the "
			      "character",
			      p->type);
}

static enum code take_value(struct parser *p, struct err *e)
{
	enum code rc;

	buf_clear(&p->value);
	skip_spaces(p);
	if (!p->slashes && span_skip(&p->rest, "\""))
		rc = take_quoted(p, e);
	else if (!p->slashes && span_skip(&p->rest, "#"))
		rc = take_encoded(p, e);
	else
		rc = take_plain(p, e);
	skip_spaces(p);
	if (rc == E_OK && !value_ends(p))
		return err_set(e, E_INVAL,
		    "the value of %s is followed by text, not by a comma",
		    p->type);
	return rc == E_OK ? buf_check(&p->value, e) : rc;
}

/* C0, DEL and, in UTF-8, C1. */
static bool has_control(struct span v)
{
	for (size_t i = 0; i < v.len; i++)
		if (v.p[i] < ' ' || v.p[i] == 0x7f ||
		    (v.p[i] == 0xc2 && i + 1 < v.len && v.p[i + 1] < 0xa0))
			return true;
	return false;
}

static bool is_country(struct span v)
{
	return v.len == 2 && v.p[0] >= 'A' && v.p[0] <= 'Z' && v.p[1] >= 'A' &&
	       v.p[1] <= 'Z';
}

static enum code value_check(const struct parser *p, int nid, struct err *e)
{
	const ASN1_STRING_TABLE *bounds = ASN1_STRING_TABLE_get(nid);
	struct span v = buf_span(&p->value);
	long characters = 0;

	if (v.len == 0)
		return err_set(e, E_INVAL, "%s has no value", p->type);
	if (has_control(v))
		return err_set(e, E_INVAL,
		    "the value of %s has a control character", p->type);
	if (ASN1_mbstring_copy(
		NULL, v.p, (int)v.len, MBSTRING_UTF8, B_ASN1_UTF8STRING) < 0)
		return err_set(
		    e, E_INVAL, "the value of %s is not UTF-8", p->type);
	if (nid == NID_countryName && !is_country(v))
		return err_set(e, E_INVAL,
		    "the value of %s must be a country code of two capital "
		    "letters, such as US",
		    p->type);
	for (size_t i = 0; i < v.len; i++)
		characters += (v.p[i] & 0xc0) != 0x80;
	if (bounds != NULL && bounds->maxsize > 0 &&
	    characters > bounds->maxsize)
		return err_set(e, E_INVAL,
		    "the value of %s has %ld characters; RFC 5280 allows %ld",
		    p->type, characters, bounds->maxsize);
	return E_OK;
}

/* ---- Attributes ---- */

/* How far from a directory's root the attribute usually is; 0: anywhere. */
static int depth_of(int nid)
{
	switch (nid) {
	case NID_countryName:
	case NID_domainComponent: return 1;
	case NID_stateOrProvinceName:
	case NID_localityName:
	case NID_organizationName: return 2;
	case NID_organizationalUnitName: return 3;
	case NID_commonName: return 4;
	default: return 0;
	}
}

static enum code add_attribute(
    struct parser *p, const ASN1_OBJECT *type, struct err *e)
{
	/* OpenSSL's "set": a new RDN, or that of the neighbor at that end. */
	int set = !p->same_rdn ? 0 : p->forward ? -1 : 1;
	int nid = OBJ_obj2nid(type);
	enum code rc = value_check(p, nid, e);

	if (rc != E_OK)
		return rc;
	if (X509_NAME_entry_count(p->name) == PKI_DN_ATTRIBUTES_MAX)
		return err_set(e, E_INVAL, "it has more than %d attributes",
		    PKI_DN_ATTRIBUTES_MAX);
	if (X509_NAME_add_entry_by_OBJ(p->name, type, MBSTRING_UTF8, p->value.p,
		(int)p->value.len, p->forward ? -1 : 0, set) != 1)
		return err_set(e, E_INVAL,
		    "the value of %s has a character that RFC 5280 does not "
		    "allow in it; use ASCII letters and digits",
		    p->type);
	if (depth_of(nid) != 0 && (!p->same_rdn || p->last_nid == NID_undef))
		p->last_nid = nid;
	if (p->first_nid == NID_undef)
		p->first_nid = p->last_nid;
	return E_OK;
}

static enum code take_attribute(struct parser *p, struct err *e)
{
	ASN1_OBJECT *type = NULL;
	enum code rc;

	if (!take_type(p))
		return err_set(e, E_INVAL,
		    "attribute %d (\"%s\") is not TYPE=VALUE; write "
		    "CN=Name,O=Org or /O=Org/CN=Name, and escape \"%c\" or "
		    "\"+\" inside a value with a backslash",
		    X509_NAME_entry_count(p->name) + 1, p->type,
		    p->slashes ? '/' : ',');
	rc = type_object(p, &type, e);
	if (rc == E_OK)
		rc = take_value(p, e);
	if (rc == E_OK)
		rc = add_attribute(p, type, e);
	ASN1_OBJECT_free(type);
	return rc;
}

/* `openssl x509 -subject` prints commas in the encoded order, and RFC 4514
 * reverses it.  The order matters to a directoryName constraint. */
static enum code order_check(const struct parser *p, struct err *e)
{
	int first = depth_of(p->first_nid);

	if (!p->ordered || p->forward || first >= depth_of(p->last_nid) ||
	    (!p->spaced &&
		(p->last_nid != NID_commonName ||
		    (first > 1 && p->first_nid != NID_organizationName))))
		return E_OK;
	return err_set(e, E_INVAL,
	    "its order is ambiguous, because RFC 4514 writes the last "
	    "attribute first; write CN=Name,O=Org,C=US, or "
	    "/C=US/O=Org/CN=Name in the certificate's order");
}

static enum code take_name(struct parser *p, struct err *e)
{
	enum code rc;

	skip_spaces(p);
	p->labeled = span_skip(&p->rest, "subject=");
	skip_spaces(p);
	p->forward = p->slashes = span_skip(&p->rest, "/");
	while ((rc = take_attribute(p, e)) == E_OK && p->rest.len > 0) {
		p->same_rdn = take_byte(p) == '+';
		/* Only with -nameopt RFC2253 does it print no space here. */
		if (X509_NAME_entry_count(p->name) == 1)
			p->spaced = next_is(p, " ");
		p->forward = p->slashes || (p->labeled && p->spaced);
		if (p->slashes && !p->same_rdn && p->rest.len == 0)
			break;
	}
	return rc == E_OK ? order_check(p, e) : rc;
}

static enum code parse(
    struct buf *der, struct span text, bool ordered, struct err *e)
{
	struct parser p = {.ordered = ordered, .rest = text};
	const uint8_t *bytes = NULL;
	size_t len = 0;
	enum code rc;

	if (text.len > PKI_DN_TEXT_MAX)
		return err_set(e, E_INVAL, "it has %zu bytes; the limit is %d",
		    text.len, PKI_DN_TEXT_MAX);
	p.name = X509_NAME_new();
	rc = p.name == NULL ? err_nomem(e) : take_name(&p, e);
	if (rc == E_OK && X509_NAME_get0_der(p.name, &bytes, &len) != 1)
		rc = openssl_fault(e, "could not encode a name");
	if (rc == E_OK && !buf_add(der, bytes, len))
		rc = err_nomem(e);
	X509_NAME_free(p.name);
	buf_free(&p.value);
	return openssl_done(rc);
}

enum code pki_dn_parse(struct buf *der, struct span text, struct err *e)
{
	return parse(der, text, true, e);
}

enum code pki_dn_parse_unordered(
    struct buf *der, struct span text, struct err *e)
{
	return parse(der, text, false, e);
}

enum code pki_dn_text(struct buf *out, struct span name, struct err *e)
{
	X509_NAME *n = d2i_X509_NAME(NULL, &name.p, (long)name.len);
	BIO *text = BIO_new(BIO_s_mem());
	enum code rc = E_OK;
	char *p = NULL;

	if (n == NULL || text == NULL ||
	    X509_NAME_print_ex(text, n, 0, XN_FLAG_RFC2253) < 0) {
		rc = err_set(e, E_INVAL, "not a distinguished name in DER");
	} else {
		long len = BIO_get_mem_data(text, &p);

		rc = buf_add(out, p, (size_t)len) ? E_OK : err_nomem(e);
	}
	BIO_free(text);
	X509_NAME_free(n);
	return openssl_done(rc);
}
