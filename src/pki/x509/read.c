/* read.c -- what a CA certificate says (RFC 5280 §4).  Every node must come to
 * the same answer, whatever OpenSSL it runs and however short its memory is:
 * so this is our own reader, strict and without allocations. */
#include "pki/internal.h"

#include <string.h>

#define CERT_MAX 16384

/* ---- What certificates and CRLs have in common ---- */

bool signed_split(struct span der, struct signed_parts *out)
{
	struct span all, bits;

	if (!der_take(&der, DER_SEQUENCE, &all, NULL) || der.len != 0 ||
	    !der_take(&all, DER_SEQUENCE, &out->content, &out->whole) ||
	    !der_take(&all, DER_SEQUENCE, &out->algorithm, NULL) ||
	    !der_take(&all, DER_BIT_STRING, &bits, NULL) || all.len != 0 ||
	    bits.len < 2 || bits.p[0] != 0)
		return false;
	out->signature = span_of(bits.p + 1, bits.len - 1);
	return true;
}

uint32_t algorithm_kind(struct span algorithm)
{
	for (unsigned i = 0; i < CA_KEY_KINDS; i++)
		if (span_eq(algorithm, algorithm_of(1U << i)))
			return 1U << i;
	return 0;
}

uint32_t pki_signed_by(struct span cert)
{
	struct signed_parts parts;

	return signed_split(cert, &parts) ? algorithm_kind(parts.algorithm) : 0;
}

bool ext_take(struct span *list, struct ext_read *out)
{
	struct span ext, flag;

	if (!der_take(list, DER_SEQUENCE, &ext, NULL) ||
	    !der_take(&ext, DER_OID, &out->oid, NULL))
		return false;
	out->critical = der_take(&ext, DER_BOOLEAN, &flag, NULL);
	return (!out->critical || span_eq(flag, span_of("\xff", 1))) &&
	       der_take(&ext, DER_OCTET_STRING, &out->value, NULL) &&
	       ext.len == 0;
}

/* ---- Extensions, §4.2.1 ---- */

static bool read_constraints(struct ca_cert *c, struct span v)
{
	struct span all, flag, n;

	if (!der_take(&v, DER_SEQUENCE, &all, NULL) || v.len != 0)
		return false;
	if (der_take(&all, DER_BOOLEAN, &flag, NULL)) {
		if (!span_eq(flag, span_of("\xff", 1)))
			return false;
		c->ca = true;
	}
	if (all.len == 0)
		return true;
	if (!c->ca || !der_take_uint(&all, &n) || n.len != 1 || all.len != 0)
		return false;
	c->has_pathlen = true;
	c->pathlen = n.p[0];
	return true;
}

static bool read_usage(struct ca_cert *c, struct span v)
{
	struct span bits;

	if (!der_take(&v, DER_BIT_STRING, &bits, NULL) || v.len != 0 ||
	    bits.len < 2 || bits.p[0] > 7 ||
	    (bits.p[bits.len - 1] & ((1 << bits.p[0]) - 1)) != 0)
		return false;
	c->usage = bits.p[1];
	return true;
}

static bool read_subject_key_id(struct ca_cert *c, struct span v)
{
	return der_take(&v, DER_OCTET_STRING, &c->subject_key_id, NULL) &&
	       v.len == 0 && c->subject_key_id.len > 0;
}

/* RFC 5280 §4.2.1.1: of key identifier, issuer and serial, each of them
 * optional, the first is looked at. */
static bool read_authority_key_id(struct ca_cert *c, struct span v)
{
	struct span all, skipped;

	if (!der_take(&v, DER_SEQUENCE, &all, NULL) || v.len != 0)
		return false;
	(void)der_take(&all, DER_CONTEXT_0, &c->authority_key_id, NULL);
	(void)der_take(&all, DER_CONSTRUCTED_0 + 1, &skipped, NULL);
	(void)der_take(&all, DER_CONTEXT_0 + 2, &skipped, NULL);
	return all.len == 0;
}

/* It binds what is below the issuer, and whoever verifies a chain checks it. */
static bool read_name_constraints(struct ca_cert *c, struct span v)
{
	struct span all;

	return der_take(&v, DER_SEQUENCE, &all, &c->name_constraints) &&
	       v.len == 0;
}

static const struct {
	enum der_oid oid;
	bool (*read)(struct ca_cert *c, struct span value);
} known[] = {
    {OID_BASIC_CONSTRAINTS, read_constraints},
    {OID_KEY_USAGE, read_usage},
    {OID_SUBJECT_KEY_ID, read_subject_key_id},
    {OID_AUTHORITY_KEY_ID, read_authority_key_id},
    {OID_NAME_CONSTRAINTS, read_name_constraints},
};

/* One extension; seen has a bit for each of those known. */
static bool read_extension(
    struct ca_cert *c, const struct ext_read *x, unsigned *seen)
{
	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
		if (!span_eq(x->oid, der_oid_bytes(known[i].oid)))
			continue;
		if ((*seen >> i & 1) != 0)
			return false;
		*seen |= 1U << i;
		return known[i].read(c, x->value);
	}
	c->critical_unknown |= x->critical;
	return true;
}

static bool read_extensions(struct ca_cert *c, struct span outer)
{
	struct span list;
	struct ext_read x;
	unsigned seen = 0;

	if (outer.len == 0)
		return true;
	if (!der_take(&outer, DER_SEQUENCE, &list, NULL) || outer.len != 0)
		return false;
	c->extensions = list;
	while (list.len > 0)
		if (!ext_take(&list, &x) || !read_extension(c, &x, &seen))
			return false;
	return true;
}

/* ---- The rest ---- */

/* Name: a SEQUENCE of SETs of pairs that begin with an OID. */
static bool is_name(struct span rdns)
{
	struct span set, pair, oid;

	while (rdns.len > 0) {
		if (!der_take(&rdns, DER_SET, &set, NULL) || set.len == 0)
			return false;
		while (set.len > 0)
			if (!der_take(&set, DER_SEQUENCE, &pair, NULL) ||
			    !der_take(&pair, DER_OID, &oid, NULL) ||
			    pair.len == 0)
				return false;
	}
	return true;
}

static bool read_names_and_key(
    struct span *tbs, struct ca_cert *c, struct span *validity)
{
	struct span issuer, subject, spki;

	return der_take(tbs, DER_SEQUENCE, &issuer, &c->issuer) &&
	       der_take(tbs, DER_SEQUENCE, validity, NULL) &&
	       der_take(tbs, DER_SEQUENCE, &subject, &c->subject) &&
	       der_take(tbs, DER_SEQUENCE, &spki, &c->spki) &&
	       is_name(issuer) && is_name(subject) && subject.len > 0;
}

enum code ca_cert_read(struct span cert, struct ca_cert *out, struct err *e)
{
	struct span tbs, inner, version, n, validity, exts = SPAN_EMPTY;
	struct signed_parts parts = {0};
	bool whole = cert.len <= CERT_MAX && signed_split(cert, &parts);

	*out =
	    (struct ca_cert){.tbs = parts.whole, .signature = parts.signature};
	tbs = parts.content;
	if (!whole || !der_take(&tbs, DER_CONSTRUCTED_0, &version, NULL) ||
	    !der_take_uint(&version, &n) || !span_eq(n, span_of("\x02", 1)) ||
	    version.len != 0 || !der_take(&tbs, DER_INTEGER, &n, NULL) ||
	    !der_take(&tbs, DER_SEQUENCE, &inner, NULL))
		return err_set(
		    e, E_INVAL, "not an X.509 v3 certificate in DER");
	if (!span_eq(inner, parts.algorithm))
		return err_set(
		    e, E_INVAL, "it names two different signature algorithms");
	out->algorithm = inner;
	if (!read_names_and_key(&tbs, out, &validity))
		return err_set(e, E_INVAL, "its names or key are malformed");
	if (!der_take_time(&validity, &out->not_before_s) ||
	    !der_take_time(&validity, &out->not_after_s) || validity.len != 0)
		return err_set(e, E_INVAL, "its validity is malformed");
	if (tbs.len > 0 &&
	    (!der_take(&tbs, DER_CONSTRUCTED_0 + 3, &exts, NULL) ||
		tbs.len != 0))
		return err_set(e, E_INVAL, "it has unique identifiers");
	if (!read_extensions(out, exts))
		return err_set(e, E_INVAL, "an extension is malformed");
	return pki_key_id(out->spki, out->key_id, e);
}

struct span ca_cert_authority(const struct ca_cert *c)
{
	return c->subject_key_id.len > 0 ? c->subject_key_id
					 : span_of(c->key_id, CA_KEY_ID_LEN);
}

enum code pki_issuer_from_cert(
    struct span cert, struct pki_issuer *out, struct err *e)
{
	struct ca_cert c;
	enum code rc = ca_cert_read(cert, &c, e);

	if (rc == E_OK && ca_cert_authority(&c).len != CA_KEY_ID_LEN)
		rc = err_set(e, E_INVAL,
		    "its subject key identifier is not %d octets long",
		    CA_KEY_ID_LEN);
	if (rc != E_OK)
		return err_wrap(e, rc, "the issuer certificate");
	out->kind = ca_key_kind(c.spki);
	out->delegates = c.pathlen > 0;
	out->name = c.subject;
	out->not_after_s = c.not_after_s;
	memcpy(out->key_id, ca_cert_authority(&c).p, CA_KEY_ID_LEN);
	return E_OK;
}
