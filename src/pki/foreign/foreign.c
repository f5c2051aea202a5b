#include "pki/foreign/foreign.h"

#include <strings.h>

#define CERT_MAX 16384
#define RSA_BYTES_MIN (2048 / 8)
#define RSA_BYTES_MAX (8192 / 8)
#define SALT_DEFAULT 20 /* RFC 4055 §3.1 */

#define OID(bytes) span_of(bytes, sizeof(bytes) - 1)
#define PKCS1 "\x2a\x86\x48\x86\xf7\x0d\x01\x01"
#define X962 "\x2a\x86\x48\xce\x3d"
#define SHA2 "\x60\x86\x48\x01\x65\x03\x04\x02"
#define ED25519 "\x2b\x65\x70"

/* ---- Parts ---- */

bool foreign_take_any(struct span *in, struct span *whole)
{
	struct span content;

	return in->len > 0 && der_take(in, in->p[0], &content, whole);
}

bool foreign_ext_take(struct span *list, struct ext_read *out)
{
	struct span ext, flag = SPAN_EMPTY;

	if (!der_take(list, DER_SEQUENCE, &ext, NULL) ||
	    !der_take(&ext, DER_OID, &out->oid, NULL) ||
	    (der_take(&ext, DER_BOOLEAN, &flag, NULL) && flag.len != 1))
		return false;
	out->critical = flag.len == 1 && flag.p[0] != 0;
	return der_take(&ext, DER_OCTET_STRING, &out->value, NULL) &&
	       ext.len == 0;
}

/* False unless the RDN has one attribute, in UTF8String or PrintableString. */
static bool take_text(struct span rdn, struct span *oid, struct span *text)
{
	struct span set, pair;

	return der_take(&rdn, DER_SET, &set, NULL) &&
	       der_take(&set, DER_SEQUENCE, &pair, NULL) && set.len == 0 &&
	       der_take(&pair, DER_OID, oid, NULL) &&
	       (der_take(&pair, DER_UTF8_STRING, text, NULL) ||
		   der_take(&pair, DER_PRINTABLE_STRING, text, NULL));
}

/* RFC 5280, 7.1: neither the type of the string nor its case matters. */
static bool is_same_rdn(struct span a, struct span b)
{
	struct span a_oid, a_text, b_oid, b_text;

	return span_eq(a, b) ||
	       (take_text(a, &a_oid, &a_text) &&
		   take_text(b, &b_oid, &b_text) && span_eq(a_oid, b_oid) &&
		   a_text.len == b_text.len &&
		   strncasecmp((const char *)a_text.p, (const char *)b_text.p,
		       a_text.len) == 0);
}

static bool has_rdns_of(struct span name, struct span other)
{
	struct span ours, theirs, rdn, one;
	bool has = der_take(&name, DER_SEQUENCE, &ours, NULL) &&
		   der_take(&other, DER_SEQUENCE, &theirs, NULL);

	while (has && foreign_take_any(&theirs, &rdn)) {
		struct span rest = ours;

		has = false;
		while (!has && foreign_take_any(&rest, &one))
			has = is_same_rdn(one, rdn);
	}
	return has;
}

/* Is the rest of a DistributionPoint a cRLIssuer with just that name?  EJBCA
 * encodes it in the order in which it was typed. */
static bool is_only_issuer(struct span rest, struct span issuer)
{
	struct span names, name;

	return issuer.len > 0 &&
	       der_take(&rest, DER_CONSTRUCTED_0 + 2, &names, NULL) &&
	       der_take(&names, DER_CONSTRUCTED_0 + 4, &name, NULL) &&
	       rest.len + names.len == 0 && has_rdns_of(name, issuer) &&
	       has_rdns_of(issuer, name);
}

bool foreign_point_take(
    struct span *points, struct span issuer, struct span *names)
{
	struct span point, name;

	if (!der_take(points, DER_SEQUENCE, &point, NULL))
		return false;
	if (!der_take(&point, DER_CONSTRUCTED_0, &name, NULL) ||
	    (point.len != 0 && !is_only_issuer(point, issuer)) ||
	    !der_take(&name, DER_CONSTRUCTED_0, names, NULL))
		*names = SPAN_EMPTY;
	return true;
}

bool foreign_authority_read(
    struct span value, struct span *key_id, struct span *serial)
{
	struct span all, issuer;

	*key_id = *serial = SPAN_EMPTY;
	if (!der_take(&value, DER_SEQUENCE, &all, NULL) || value.len != 0)
		return false;
	(void)der_take(&all, DER_CONTEXT_0, key_id, NULL);
	(void)der_take(&all, DER_CONSTRUCTED_0 + 1, &issuer, NULL);
	(void)der_take(&all, DER_CONTEXT_0 + 2, serial, NULL);
	return all.len == 0;
}

/* An INTEGER from 0 to 65535. */
static bool take_small(struct span *in, unsigned *out)
{
	struct span n;

	if (!der_take_uint(in, &n) || n.len > 3 || (n.len == 3 && n.p[0] != 0))
		return false;
	*out = 0;
	for (size_t i = 0; i < n.len; i++)
		*out = *out << 8 | n.p[i];
	return true;
}

/* ---- Certificates ---- */

static bool read_constraints(struct foreign_cert *c, struct span value)
{
	struct span all, flag;

	if (!der_take(&value, DER_SEQUENCE, &all, NULL))
		return false;
	c->ca = der_take(&all, DER_BOOLEAN, &flag, NULL) && flag.len == 1 &&
		flag.p[0] != 0;
	c->has_pathlen = all.len > 0;
	return !c->has_pathlen || take_small(&all, &c->pathlen);
}

static bool read_extension(struct foreign_cert *c, struct ext_read *x)
{
	struct span part;

	if (span_eq(x->oid, der_oid_bytes(OID_BASIC_CONSTRAINTS)))
		return read_constraints(c, x->value);
	if (span_eq(x->oid, der_oid_bytes(OID_SUBJECT_KEY_ID)))
		return der_take(
		    &x->value, DER_OCTET_STRING, &c->subject_key_id, NULL);
	if (span_eq(x->oid, der_oid_bytes(OID_AUTHORITY_KEY_ID)))
		return foreign_authority_read(
		    x->value, &c->authority_key_id, &part);
	if (span_eq(x->oid, der_oid_bytes(OID_CRL_POINTS)))
		return der_take(&x->value, DER_SEQUENCE, &c->crl_points, NULL);
	if (span_eq(x->oid, OID_FRESHEST_CRL))
		(void)der_take(&x->value, DER_SEQUENCE, &c->delta_points, NULL);
	if (!span_eq(x->oid, der_oid_bytes(OID_KEY_USAGE)))
		return true;
	if (!der_take(&x->value, DER_BIT_STRING, &part, NULL))
		return false;
	c->usage = part.len > 1 ? part.p[1] : 0;
	return true;
}

/* What follows the key: unique identifiers and extensions. */
static bool read_rest(struct foreign_cert *c, struct span rest)
{
	struct span outer, list;
	struct ext_read x;

	c->has_unique_ids = der_take(&rest, DER_CONTEXT_0 + 1, &outer, NULL);
	c->has_unique_ids |= der_take(&rest, DER_CONTEXT_0 + 2, &outer, NULL);
	if (rest.len == 0)
		return true;
	if (!der_take(&rest, DER_CONSTRUCTED_0 + 3, &outer, NULL) ||
	    !der_take(&outer, DER_SEQUENCE, &list, NULL) || rest.len != 0 ||
	    outer.len != 0)
		return false;
	c->extensions = list;
	while (list.len > 0)
		if (!foreign_ext_take(&list, &x) || !read_extension(c, &x))
			return false;
	return true;
}

bool foreign_cert_read(struct span der, struct foreign_cert *out)
{
	struct span tbs, part, validity;
	struct signed_parts parts;

	*out = (struct foreign_cert){.usage = 0xff};
	if (der.len > CERT_MAX || !signed_split(der, &parts))
		return false;
	tbs = parts.content;
	(void)der_take(&tbs, DER_CONSTRUCTED_0, &out->version, NULL);
	return der_take(&tbs, DER_INTEGER, &out->serial, NULL) &&
	       der_take(&tbs, DER_SEQUENCE, &part, NULL) &&
	       span_eq(part, parts.algorithm) &&
	       der_take(&tbs, DER_SEQUENCE, &part, &out->issuer) &&
	       der_take(&tbs, DER_SEQUENCE, &validity, NULL) &&
	       der_take_time(&validity, &out->not_before_s) &&
	       der_take_time(&validity, &out->not_after_s) &&
	       der_take(&tbs, DER_SEQUENCE, &part, &out->subject) &&
	       der_take(&tbs, DER_SEQUENCE, &part, &out->spki) &&
	       read_rest(out, tbs);
}

/* ---- Signatures ---- */

enum family { FAMILY_NONE, FAMILY_RSA, FAMILY_ECDSA, FAMILY_ED25519 };

struct scheme {
	enum family family;
	unsigned digest; /* an index of digests */
	bool pss;
	unsigned salt;
};

static const struct {
	const char *name;
	unsigned len;
} digests[] = {{"SHA256", 32}, {"SHA384", 48}, {"SHA512", 64}};

/* Each family numbers its OIDs in the order of digests, from `first` on. */
static bool digest_by_arc(
    struct span oid, struct span prefix, unsigned first, unsigned *digest)
{
	if (oid.len != prefix.len + 1 ||
	    !span_eq(span_of(oid.p, prefix.len), prefix))
		return false;
	*digest = oid.p[prefix.len] - first;
	return *digest < sizeof(digests) / sizeof(digests[0]);
}

/* Parameters that are NULL or absent mean the same (RFC 4055 §2.1, §5). */
static bool is_null(struct span parameters)
{
	return parameters.len == 0 || span_eq(parameters, OID("\x05\x00"));
}

static bool take_digest(struct span *in, unsigned *digest)
{
	struct span id, oid;

	return der_take(in, DER_SEQUENCE, &id, NULL) &&
	       der_take(&id, DER_OID, &oid, NULL) && is_null(id) &&
	       digest_by_arc(oid, OID(SHA2), 1, digest);
}

/* RSASSA-PSS-params (RFC 4055 §3.1), with MGF1 over the same digest. */
static bool read_pss(struct span in, struct scheme *s)
{
	struct span all, part, mask, oid;
	unsigned mask_digest, trailer = 1;

	s->pss = true;
	s->salt = SALT_DEFAULT;
	return der_take(&in, DER_SEQUENCE, &all, NULL) && in.len == 0 &&
	       der_take(&all, DER_CONSTRUCTED_0, &part, NULL) &&
	       take_digest(&part, &s->digest) &&
	       der_take(&all, DER_CONSTRUCTED_0 + 1, &part, NULL) &&
	       der_take(&part, DER_SEQUENCE, &mask, NULL) &&
	       der_take(&mask, DER_OID, &oid, NULL) &&
	       span_eq(oid, OID(PKCS1 "\x08")) &&
	       take_digest(&mask, &mask_digest) && mask_digest == s->digest &&
	       (!der_take(&all, DER_CONSTRUCTED_0 + 2, &part, NULL) ||
		   take_small(&part, &s->salt)) &&
	       (!der_take(&all, DER_CONSTRUCTED_0 + 3, &part, NULL) ||
		   take_small(&part, &trailer)) &&
	       trailer == 1 && all.len == 0;
}

static struct scheme scheme_of(struct span algorithm)
{
	struct scheme s = {FAMILY_NONE};
	struct span oid;

	if (!der_take(&algorithm, DER_OID, &oid, NULL))
		return s;
	if (span_eq(oid, OID(PKCS1 "\x0a")))
		s.family = read_pss(algorithm, &s) ? FAMILY_RSA : FAMILY_NONE;
	else if (!is_null(algorithm))
		s.family = FAMILY_NONE;
	else if (digest_by_arc(oid, OID(PKCS1), 11, &s.digest))
		s.family = FAMILY_RSA;
	else if (digest_by_arc(oid, OID(X962 "\x04\x03"), 2, &s.digest))
		s.family = FAMILY_ECDSA;
	else if (span_eq(oid, OID(ED25519)))
		s.family = FAMILY_ED25519;
	return s;
}

static bool has_usual_modulus(struct span bits)
{
	struct span key, modulus, exponent;

	return der_take(&bits, DER_SEQUENCE, &key, NULL) &&
	       der_take_uint(&key, &modulus) &&
	       der_take_uint(&key, &exponent) && exponent.len <= 5 &&
	       modulus.len > RSA_BYTES_MIN && modulus.len <= RSA_BYTES_MAX + 1;
}

static bool is_p521(struct span spki)
{
	static const char head[] = "\x30\x81\x9b\x30\x10\x06\x07" X962
				   "\x02\x01\x06\x05\x2b\x81\x04\x00\x23"
				   "\x03\x81\x86\x00\x04";

	return spki.len == 158 &&
	       span_eq(span_of(spki.p, sizeof(head) - 1), OID(head));
}

static enum family family_of(struct span spki)
{
	struct spki_parts key;

	if (spki_is_p256(spki) || spki_is_p384(spki) || is_p521(spki))
		return FAMILY_ECDSA;
	if (ca_key_kind(spki) == CA_KEY_ED25519)
		return FAMILY_ED25519;
	if (spki.len <= CA_ANY_SPKI_MAX &&
	    spki_split(spki, &key, NULL) == E_OK &&
	    (span_eq(key.algorithm, der_oid_bytes(OID_RSA)) ||
		span_eq(key.algorithm, OID(PKCS1 "\x0a"))) &&
	    has_usual_modulus(key.bits))
		return FAMILY_RSA;
	return FAMILY_NONE;
}

static bool holds(
    const struct scheme *s, struct span spki, const struct signed_parts *p)
{
	const char *digest = digests[s->digest].name;

	if (s->family == FAMILY_ED25519)
		return pki_issuer_verify(spki, p->whole, p->signature);
	if (s->family == FAMILY_ECDSA)
		return verify_ecdsa(digest, spki, p->whole, p->signature);
	return verify_rsa(
	    digest, s->pss ? (int)s->salt : -1, spki, p->whole, p->signature);
}

enum code foreign_signed(struct span der, struct span spki, struct err *e)
{
	enum family family = family_of(spki);
	struct signed_parts parts;
	struct scheme s;

	if (!signed_split(der, &parts))
		return err_set(e, E_INVAL, "it is not a signed object in DER");
	s = scheme_of(parts.algorithm);
	if (s.family == FAMILY_NONE)
		return err_set(e, E_UNSUPPORTED,
		    "its signature algorithm is not supported: use RSA, "
		    "RSA-PSS or ECDSA with SHA-256, SHA-384 or SHA-512");
	if (family == FAMILY_NONE)
		return err_set(e, E_UNSUPPORTED,
		    "the CA's key is not RSA of 2048 to 8192 bits, P-256, "
		    "P-384, P-521 or Ed25519");
	if (family != s.family || !holds(&s, spki, &parts))
		return err_set(e, E_DENIED,
		    "its signature does not verify under the CA's key");
	return E_OK;
}

bool foreign_has_odd_salt(struct span der)
{
	struct signed_parts parts;
	struct scheme s;

	if (!signed_split(der, &parts))
		return false;
	s = scheme_of(parts.algorithm);
	return s.family == FAMILY_RSA && s.pss &&
	       s.salt != digests[s.digest].len;
}
