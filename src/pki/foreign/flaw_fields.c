/* flaw_fields.c -- Tests of the fields, algorithms and extensions of corporate
 * certificates and CRLs. */
#include "pki/foreign/flaws.h"

#define BYTES(text) span_of(text, sizeof(text) - 1)
#define NULL_VALUE BYTES("\x05\x00")
#define VERSION_3 BYTES("\x02\x01\x02")
#define ANY_POLICY BYTES("\x55\x1d\x20\x00")
#define ECDSA_WITH_SHA2 "\x06\x08\x2a\x86\x48\xce\x3d\x04\x03"
#define RSA_PSS "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01\x0a"
#define ED25519 "\x06\x03\x2b\x65\x70"
#define P521 BYTES("\x06\x05\x2b\x81\x04\x00\x23")
/* With both NULLs, a salt and no trailer field (RFC 4055 §3.1) */
#define PSS_PARAMETERS_LEN 54
#define OWN_LEVELS 2 /* an issuer and a leaf */

/* The content of the value at the front, if it has that tag; or empty. */
static struct span inside(struct span in, unsigned tag)
{
	struct span content;

	return der_take(&in, tag, &content, NULL) ? content : SPAN_EMPTY;
}

static bool is_negative(struct span n)
{
	return n.len > 0 && n.p[0] >= 0x80;
}

/* ---- Fields ---- */

bool flaw_not_v3(const struct part *p)
{
	return !span_eq(p->ca->cert.version, VERSION_3);
}

bool flaw_after_v3(const struct part *p)
{
	struct span n = inside(p->ca->cert.version, DER_INTEGER);

	return n.len > 1 || (n.len == 1 && n.p[0] > 2);
}

bool flaw_negative_serial(const struct part *p)
{
	return is_negative(p->ca->cert.serial);
}

bool flaw_unique_ids(const struct part *p)
{
	return p->ca->cert.has_unique_ids;
}

bool flaw_issuer_respelled(const struct part *p)
{
	return p->ca->above != NULL &&
	       !span_eq(p->ca->cert.issuer, p->ca->above->cert.subject);
}

bool flaw_name_shared(const struct part *p)
{
	for (const struct flaw_ca *ca = p->ca->above; ca != NULL;
	     ca = ca->above)
		if (span_eq(ca->cert.subject, p->ca->cert.subject))
			return true;
	return false;
}

bool flaw_version_1(const struct part *p)
{
	return p->version_1;
}

/* ---- Algorithms ---- */

static struct span key_parameters(const struct flaw_ca *ca)
{
	struct span oid,
	    all = inside(inside(ca->cert.spki, DER_SEQUENCE), DER_SEQUENCE);

	return der_take(&all, DER_OID, &oid, NULL) ? all : SPAN_EMPTY;
}

/* The modulus and the exponent; empty for another kind of key. */
static struct span rsa_numbers(const struct flaw_ca *ca)
{
	struct spki_parts key;

	return spki_split(ca->cert.spki, &key, NULL) == E_OK &&
		       span_eq(key.algorithm, der_oid_bytes(OID_RSA))
		   ? inside(key.bits, DER_SEQUENCE)
		   : SPAN_EMPTY;
}

bool flaw_rsa_without_null(const struct part *p)
{
	return rsa_numbers(p->ca).len > 0 &&
	       !span_eq(key_parameters(p->ca), NULL_VALUE);
}

bool flaw_large_exponent(const struct part *p)
{
	struct span numbers = rsa_numbers(p->ca), modulus;

	return der_take_uint(&numbers, &modulus) &&
	       inside(numbers, DER_INTEGER).len > sizeof(int32_t);
}

bool flaw_odd_salt(const struct part *p)
{
	return foreign_has_odd_salt(
	    p->kind == PART_CRL ? p->ca->crl : p->ca->der);
}

bool flaw_ed25519_parameters(const struct part *p)
{
	struct span rest = p->value;

	return span_skip(&rest, ED25519) && rest.len > 0;
}

/* webpki compares an AlgorithmIdentifier byte for byte. */
bool flaw_unusual_parameters(const struct part *p)
{
	struct span rest = p->value;

	if (span_skip(&rest, RSA_PSS))
		return rest.len != PSS_PARAMETERS_LEN;
	return span_skip(&rest, ECDSA_WITH_SHA2) && rest.len > 1;
}

bool flaw_not_in_ring(const struct part *p)
{
	const struct flaw_ca *by = p->kind == PART_CRL ? p->ca : p->ca->above;
	struct span rest = p->value;

	return span_skip(&rest, ECDSA_WITH_SHA2 "\x04") ||
	       (by != NULL && span_eq(key_parameters(by), P521));
}

/* ---- Any extension ---- */

static bool has_large_arc(struct span oid)
{
	uint64_t arc = 0;

	for (size_t i = 0; i < oid.len; i++) {
		arc = arc << 7 | (oid.p[i] & 0x7fU);
		if (arc > INT32_MAX)
			return true;
		if (oid.p[i] < 0x80)
			arc = 0;
	}
	return false;
}

bool flaw_large_arc(const struct part *p)
{
	return has_large_arc(p->oid);
}

bool flaw_ber_flag(const struct part *p)
{
	return p->critical != 0 && p->critical != 0xff;
}

bool flaw_repeated(const struct part *p)
{
	return p->repeated;
}

/* ---- Criticality ---- */

static bool is_known_to_all(int nid)
{
	return nid == NID_basic_constraints || nid == NID_key_usage ||
	       nid == NID_ext_key_usage || nid == NID_name_constraints ||
	       nid == NID_subject_alt_name;
}

static bool is_known_to_ztunnel(int nid)
{
	return is_known_to_all(nid) || nid == NID_crl_distribution_points;
}

static bool is_of_policies(int nid)
{
	return nid == NID_certificate_policies || nid == NID_policy_mappings ||
	       nid == NID_policy_constraints || nid == NID_inhibit_any_policy;
}

static bool is_key_id(int nid)
{
	return nid == NID_subject_key_identifier ||
	       nid == NID_authority_key_identifier;
}

bool flaw_never_critical(const struct part *p)
{
	return p->critical && (is_key_id(p->nid) || p->nid == NID_info_access);
}

bool flaw_critical_for_go(const struct part *p)
{
	struct span names = inside(p->value, DER_SEQUENCE), one;

	if (p->nid != NID_subject_alt_name)
		return p->critical && !is_known_to_ztunnel(p->nid) &&
		       !is_of_policies(p->nid);
	while (foreign_take_any(&names, &one))
		if (flaw_go_knows(one.p[0]))
			return false;
	return p->critical;
}

bool flaw_critical_for_envoy(const struct part *p)
{
	return p->critical && !is_known_to_all(p->nid) &&
	       !is_of_policies(p->nid);
}

bool flaw_critical_for_ztunnel(const struct part *p)
{
	return p->critical && !is_known_to_ztunnel(p->nid);
}

/* ---- Values ---- */

/* X.690 §11.2.1: unused bits are zero. */
static bool is_bit_string(struct span value)
{
	struct span bits = inside(value, DER_BIT_STRING);

	return bits.len > 0 && bits.p[0] < 8 &&
	       (bits.p[bits.len - 1] & ((1U << bits.p[0]) - 1)) == 0;
}

static bool has_policy(struct span list, struct span oid)
{
	struct span one;

	while (der_take(&list, DER_SEQUENCE, &one, NULL))
		if (span_eq(inside(one, DER_OID), oid))
			return true;
	return false;
}

/* One item off the front of an extension's list, as far as Go reads it. */
static bool go_takes_item(int nid, struct span *list)
{
	struct span item, oid;

	if (nid == NID_ext_key_usage)
		return der_take(list, DER_OID, &oid, NULL) &&
		       !has_large_arc(oid);
	if (!der_take(list, DER_SEQUENCE, &item, NULL))
		return false;
	if (nid == NID_crl_distribution_points)
		return true;
	if (!der_take(&item, DER_OID, &oid, NULL))
		return false;
	if (nid == NID_policy_mappings)
		return inside(item, DER_OID).len > 0;
	return nid == NID_info_access ? !has_large_arc(oid)
				      : !has_policy(*list, oid);
}

bool flaw_malformed_for_go(const struct part *p)
{
	struct span rest = p->value, list = SPAN_EMPTY;
	struct span first = SPAN_EMPTY, second = SPAN_EMPTY;
	bool ok = der_take(&rest, DER_SEQUENCE, &list, NULL);

	switch (p->nid) {
	case NID_key_usage: return !is_bit_string(p->value);
	case NID_inhibit_any_policy:
		first = inside(p->value, DER_INTEGER);
		return first.len == 0 || first.len > sizeof(int64_t);
	case NID_basic_constraints:
		return !span_eq(inside(list, DER_BOOLEAN), BYTES("\xff"));
	case NID_policy_constraints:
		(void)der_take(&list, DER_CONTEXT_0, &first, NULL);
		(void)der_take(&list, DER_CONTEXT_0 + 1, &second, NULL);
		return !ok || first.len > sizeof(int64_t) ||
		       second.len > sizeof(int64_t);
	case NID_name_constraints:
		(void)der_take(&list, DER_CONSTRUCTED_0, &first, NULL);
		(void)der_take(&list, DER_CONSTRUCTED_0 + 1, &second, NULL);
		return rest.len + list.len > 0 || first.len + second.len == 0;
	case NID_ext_key_usage:
	case NID_crl_distribution_points:
	case NID_certificate_policies:
	case NID_policy_mappings:
	case NID_info_access:
		while (ok && list.len > 0)
			ok = go_takes_item(p->nid, &list);
		return !ok;
	default: return false;
	}
}

/* BoringSSL has OpenSSL's definitions, but allows nothing after the value. */
static bool decodes(const struct part *p)
{
	const ASN1_ITEM *type = ASN1_ITEM_ptr(X509V3_EXT_get_nid(p->nid)->it);
	const uint8_t *end = p->value.p;
	ASN1_VALUE *value = ASN1_item_d2i(NULL, &end, (long)p->value.len, type);
	bool does = value != NULL && end == p->value.p + p->value.len;

	ASN1_item_free(value, type);
	return does && !p->repeated;
}

bool flaw_malformed_for_envoy(const struct part *p)
{
	return (is_known_to_ztunnel(p->nid) || is_key_id(p->nid)) &&
	       (!decodes(p) ||
		   (p->nid == NID_key_usage && !is_bit_string(p->value)));
}

bool flaw_crl_malformed_for_envoy(const struct part *p)
{
	return p->version_1 || p->oid.len == 0 ||
	       (p->kind == PART_CRL_EXTENSION &&
		   (p->nid == NID_authority_key_identifier ||
		       p->nid == NID_issuing_distribution_point) &&
		   !decodes(p));
}

bool flaw_malformed_for_ztunnel(const struct part *p)
{
	return is_known_to_ztunnel(p->nid) && p->nid != NID_key_usage &&
	       !decodes(p);
}

bool flaw_long_path(const struct part *p)
{
	return p->ca->cert.has_pathlen && p->ca->cert.pathlen > UINT8_MAX;
}

bool flaw_relative_point(const struct part *p)
{
	struct span points = p->ca->cert.crl_points, point, name, full;

	while (der_take(&points, DER_SEQUENCE, &point, NULL))
		if (der_take(&point, DER_CONSTRUCTED_0, &name, NULL) &&
		    !der_take(&name, DER_CONSTRUCTED_0, &full, NULL))
			return true;
	return false;
}

/* RFC 5280 §7.1: string types, case and spaces do not count. */
static bool is_same_name(struct span a, struct span b)
{
	X509_NAME *x = d2i_X509_NAME(NULL, &a.p, (long)a.len);
	X509_NAME *y = d2i_X509_NAME(NULL, &b.p, (long)b.len);
	bool is = x != NULL && y != NULL && X509_NAME_cmp(x, y) == 0;

	X509_NAME_free(x);
	X509_NAME_free(y);
	return is;
}

bool flaw_other_authority(const struct part *p)
{
	const struct flaw_ca *by =
	    p->kind == PART_EXTENSION ? p->ca->above : p->ca;
	struct span all = inside(p->value, DER_SEQUENCE), field, name;

	if (p->nid != NID_authority_key_identifier || by == NULL)
		return false;
	if (der_take(&all, DER_CONTEXT_0, &field, NULL) &&
	    by->cert.subject_key_id.len > 0 &&
	    !span_eq(field, by->cert.subject_key_id))
		return true;
	if (der_take(&all, DER_CONSTRUCTED_0 + 1, &field, NULL) &&
	    der_take(&field, TAG_DIRECTORY, &name, NULL) &&
	    !is_same_name(name, by->cert.issuer))
		return true;
	return der_take(&all, DER_CONTEXT_0 + 2, &field, NULL) &&
	       !span_eq(field, by->cert.serial);
}

/* ---- Policies ---- */

/* RFC 5280 §4.2.1.4, §4.2.1.5, §4.2.1.11 and §4.2.1.14 */
bool flaw_bad_policy(const struct part *p)
{
	struct span list = inside(p->value, DER_SEQUENCE), item, oid;
	bool bad = list.len == 0;

	if (!is_of_policies(p->nid))
		return false;
	if (p->nid == NID_inhibit_any_policy)
		bad = is_negative(inside(p->value, DER_INTEGER));
	while (!bad && list.len > 0 && der_take(&list, list.p[0], &item, NULL))
		if (p->nid == NID_policy_constraints)
			bad = is_negative(item);
		else if (p->nid == NID_certificate_policies)
			bad = has_policy(list, inside(item, DER_OID));
		else
			while (!bad && der_take(&item, DER_OID, &oid, NULL))
				bad = span_eq(oid, ANY_POLICY);
	return bad || !decodes(p);
}

/* §6.1.4 (h): self-issued certificates do not count. */
bool flaw_explicit_policy(const struct part *p)
{
	struct span skip =
	    inside(inside(p->value, DER_SEQUENCE), DER_CONTEXT_0);
	unsigned below = OWN_LEVELS;

	for (const struct flaw_ca *ca = p->ca->below; ca != NULL;
	     ca = ca->below)
		below += span_eq(ca->cert.issuer, ca->cert.subject) ? 0 : 1;
	return p->nid == NID_policy_constraints && skip.len == 1 &&
	       skip.p[0] <= below;
}
