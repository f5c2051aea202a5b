/* leaf.c -- the certificate of a record (docs/reference/formats.md).  The
 * record is what is logged; every node must rebuild the same bytes from it, for
 * ever: a change here is a new encoder version. */
#include "pki/batch_proof.h"
#include "pki/internal.h"

#include <string.h>

#include "ca/model/subject.h"
#include "pki/issuer_name.h"

#define ENCODER_VERSION 1
#define ENCODER_VERSION_CA 2

static struct ext_names names_of(const struct ca_issue *i)
{
	return (struct ext_names){
	    .uri = i->uri,
	    .dns = i->dns,
	    .dns_n = i->dns_n,
	    .ip = i->ip,
	    .ip_n = i->ip_n,
	    .emails = i->emails,
	};
}

static enum code check_record(
    const struct ca_issue *i, const struct pki_issuer *issuer, struct err *e)
{
	struct ext_names names = names_of(i);
	enum code rc;

	if (i->encoder != ENCODER_VERSION &&
	    (i->encoder != ENCODER_VERSION_CA || i->usages != CA_USAGE_CA))
		return err_set(e, E_UNSUPPORTED,
		    "encoder version %u is unknown to this build",
		    (unsigned)i->encoder);
	if ((i->serial[0] & 0xc0) != 0x40)
		return err_set(e, E_INVAL, "the serial's top bits are not 01");
	if (memcmp(i->issuer, issuer->key_id, CA_KEY_ID_LEN) != 0)
		return err_set(
		    e, E_INVAL, "the record names another issuer's key");
	if (i->not_after_s > issuer->not_after_s)
		return err_set(
		    e, E_INVAL, "the certificate would outlive its issuer");
	if (i->uri.len == 0 && subject_first_name(i).len == 0 &&
	    i->dns_n + i->ip_n == 0)
		return err_set(
		    e, E_INVAL, "the certificate would name nothing");
	if (i->usages == CA_USAGE_CA && !issuer->delegates)
		return err_set(e, E_CONFLICT,
		    "this node's issuer predates the profile and cannot sign a "
		    "subordinate CA; run quorate issuer rotate");
	rc = cert_times_check(i->not_before_s, i->not_after_s, e);
	if (rc == E_OK && i->common_name.len > 0)
		rc = cert_text_check(i->common_name, "common name", e);
	if (rc == E_OK)
		rc = subject_lines_check(i->subject, e);
	return rc == E_OK ? ext_names_check(&names, e) : rc;
}

/* It signs SPIFFE IDs, and nothing by which a server is found: no name is below
 * "invalid" (RFC 6761 §6.4).  Linters reject a constraint of one label. */
static void put_ca_rights(struct buf *b, const struct ca_issue *i)
{
	const char *nowhere =
	    i->encoder == ENCODER_VERSION_CA ? "quorate.invalid" : "invalid";
	struct span uri = i->uri;

	(void)span_skip(&uri, "spiffe://");
	ext_ca_constraints(b, 0);
	ext_key_usage(b, KU_KEY_CERT_SIGN | KU_CRL_SIGN);
	ext_key_purposes(b, CA_USAGE_SERVER | CA_USAGE_CLIENT);
	ext_name_constraints(b, uri, span_str(nowhere), false);
}

/* Bit n of enum ca_key_usage is bit n of KeyUsage (RFC 5280 §4.2.1.3). */
static unsigned key_usage_of(const struct ca_issue *i, bool rsa)
{
	unsigned bits = 0;

	if (i->key_usages == 0)
		return KU_DIGITAL_SIGNATURE | (rsa ? KU_KEY_ENCIPHERMENT : 0);
	for (unsigned n = 0; n < CA_KEY_USAGES; n++)
		if ((i->key_usages >> n & 1) != 0)
			bits |= 0x80U >> n;
	return bits;
}

static void put_leaf_rights(struct buf *b, const struct ca_issue *i, bool rsa)
{
	ext_leaf_constraints(b);
	ext_key_usage(b, key_usage_of(i, rsa));
	ext_key_purposes(
	    b, i->usages != 0 ? i->usages : CA_USAGE_SERVER | CA_USAGE_CLIENT);
}

/* One RDN for each field, in the string types of RFC 5280 Appendix A.  A
 * subject that names no place or organization goes below the directoryName that
 * the corporate chain demands. */
static void put_fields(
    struct buf *b, const struct ca_issue *i, struct span prefix)
{
	static const struct {
		enum der_oid oid;
		unsigned tag;
	} as[SUBJECT_TYPES] = {
	    [SUBJECT_C] = {OID_COUNTRY, DER_PRINTABLE_STRING},
	    [SUBJECT_ST] = {OID_STATE, DER_UTF8_STRING},
	    [SUBJECT_L] = {OID_LOCALITY, DER_UTF8_STRING},
	    [SUBJECT_O] = {OID_ORGANIZATION, DER_UTF8_STRING},
	    [SUBJECT_OU] = {OID_UNIT, DER_UTF8_STRING},
	    [SUBJECT_CN] = {OID_COMMON_NAME, DER_UTF8_STRING},
	    [SUBJECT_EMAIL] = {OID_EMAIL_ADDRESS, DER_IA5_STRING},
	};
	struct subject_part parts[SUBJECT_PARTS_MAX];
	size_t at = der_begin(b), n = subject_parts_of(i, parts);

	if (n > 0 && parts[0].type > SUBJECT_O)
		buf_add_span(b, prefix);
	for (const struct subject_part *p = parts; p < parts + n; p++)
		put_rdn(b, as[p->type].oid, as[p->type].tag, p->value);
	der_end(b, at, DER_SEQUENCE);
}

static void put_subject(struct buf *b, const struct ca_issue *i,
    struct span prefix, const uint8_t key_id[CA_KEY_ID_LEN])
{
	struct span domain = i->uri;

	if (i->usages == CA_USAGE_CA && span_skip(&domain, "spiffe://"))
		put_ca_name(b, domain, i->profile_name, " delegated", key_id);
	else
		put_fields(b, i, prefix);
}

enum code leaf_subject(struct buf *der, const struct ca_issue *i,
    struct span prefix, struct err *e)
{
	static const uint8_t any_key[CA_KEY_ID_LEN];

	put_subject(der, i, prefix, any_key);
	return buf_check(der, e);
}

static void put_exts(struct buf *b, const struct ca_issue *i, bool rsa,
    const uint8_t key_id[CA_KEY_ID_LEN])
{
	struct ext_names names = names_of(i);
	struct exts x = exts_begin(b);
	bool ca = i->usages == CA_USAGE_CA;

	if (ca)
		put_ca_rights(b, i);
	else
		put_leaf_rights(b, i, rsa);
	ext_subject_key_id(b, key_id);
	ext_authority_key_id(b, span_of(i->issuer, CA_KEY_ID_LEN));
	ext_alt_names(
	    b, &names, !ca && i->common_name.len + i->subject.len == 0);
	ext_status_urls(b, &i->status, i->issuer);
	exts_end(b, x, 3);
}

static void put_tbs(struct buf *out, const struct ca_issue *i,
    const struct pki_issuer *issuer, bool rsa,
    const uint8_t key_id[CA_KEY_ID_LEN])
{
	struct buf subject;
	size_t at;

	buf_init(&subject);
	put_subject(&subject, i, issuer_name_prefix(issuer), key_id);
	out->failed |= subject.failed;
	at = der_begin(out);
	put_cert_head(out, &(struct cert_head){
			       .serial = span_of(i->serial, CA_SERIAL_LEN),
			       .by = issuer->kind,
			       .issuer = issuer->name,
			       .subject = buf_span(&subject),
			       .not_before_s = i->not_before_s,
			       .not_after_s = i->not_after_s,
			       .spki = i->spki,
			   });
	put_exts(out, i, rsa, key_id);
	der_end(out, at, DER_SEQUENCE);
	buf_free(&subject);
}

enum code pki_leaf_tbs(struct buf *out, const struct ca_issue *i,
    const struct pki_issuer *issuer, struct err *e)
{
	uint8_t key_id[CA_KEY_ID_LEN];
	struct spki_parts key = {0};
	enum code rc = check_record(i, issuer, e);

	if (rc == E_OK)
		rc = spki_split(i->spki, &key, e);
	if (rc == E_OK)
		rc = pki_key_id(i->spki, key_id, e);
	if (rc != E_OK)
		return rc;
	put_tbs(out, i, issuer, span_eq(key.algorithm, der_oid_bytes(OID_RSA)),
	    key_id);
	return buf_check(out, e);
}

enum code pki_leaf_der(struct buf *out, const struct ca_issue *i,
    const struct pki_issuer *issuer, struct err *e)
{
	size_t at = der_begin(out);
	enum code rc;

	if (i->signature.len == 0 || i->signature.len > CA_ANY_SIG_MAX)
		return err_set(e, E_INVAL, "the record has no signature");
	if ((rc = pki_leaf_tbs(out, i, issuer, e)) != E_OK)
		return rc;
	put_signature(out, at, issuer->kind, i->signature);
	return buf_check(out, e);
}

bool pki_leaf_signed(
    const struct ca_issue *i, const struct ca_issuer *issuer, struct buf *work)
{
	struct span all, parts, part, tbs;
	struct pki_issuer from;

	buf_clear(work);
	if (pki_issuer_from_cert(issuer->cert, &from, NULL) != E_OK ||
	    pki_leaf_der(work, i, &from, NULL) != E_OK)
		return false;
	all = buf_span(work);
	if (i->batch_proof.len > 0)
		return batch_proof_holds(i->batch_proof, issuer->spki, all);
	if (!der_take(&all, DER_SEQUENCE, &parts, NULL) ||
	    !der_take(&parts, DER_SEQUENCE, &part, &tbs))
		return false;
	return pki_issuer_verify(issuer->spki, tbs, i->signature);
}
