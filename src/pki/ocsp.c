#include "pki/ocsp.h"

#include <string.h>

#include "pki/chain.h"
#include "pki/internal.h"
#include "pki/issuer_name.h"

/* They only name a key, whose signature decides: SHA-1 will do. */
static const EVP_MD *(*const hashes[])(void) = {
    EVP_sha1, EVP_sha256, EVP_sha384, EVP_sha512};
#define HASHES (sizeof(hashes) / sizeof(*hashes))

enum {
	SUCCESSFUL = 0,
	MALFORMED = 1,
	INTERNAL_ERROR = 2,
	TRY_LATER = 3,
	UNAUTHORIZED = 6
};

static struct span hash_oid(size_t hash)
{
	const ASN1_OBJECT *o = OBJ_nid2obj(EVP_MD_get_type(hashes[hash]()));

	return span_of(OBJ_get0_data(o), OBJ_length(o));
}

/* ---- Requests: §4.1.1 ---- */

static void skip_optional(struct span *in, unsigned number)
{
	struct span ignored;

	(void)der_take(in, DER_CONSTRUCTED_0 + number, &ignored, NULL);
}

/* Is nothing left but extensions, of which none must be understood? */
static bool ends(struct span rest, unsigned number)
{
	struct span outer, list = SPAN_EMPTY;
	struct ext_read x;

	if (der_take(&rest, DER_CONSTRUCTED_0 + number, &outer, NULL) &&
	    !der_take(&outer, DER_SEQUENCE, &list, NULL))
		return false;
	while (list.len > 0)
		if (!ext_take(&list, &x) || x.critical)
			return false;
	return rest.len == 0;
}

/* Who asks, and a signature of theirs, are not looked at. */
static bool take_list(struct span der, struct span *list)
{
	struct span all, tbs;

	if (!der_take(&der, DER_SEQUENCE, &all, NULL) || der.len != 0 ||
	    !der_take(&all, DER_SEQUENCE, &tbs, NULL))
		return false;
	skip_optional(&tbs, 0);
	skip_optional(&tbs, 1);
	return der_take(&tbs, DER_SEQUENCE, list, NULL) && ends(tbs, 2);
}

enum code ocsp_request_read(
    struct span der, struct ocsp_id *out, struct span *asked, struct err *e)
{
	struct span list, one, id, algorithm, oid, name, key, serial;

	if (!take_list(der, &list) ||
	    !der_take(&list, DER_SEQUENCE, &one, NULL) ||
	    !der_take(&one, DER_SEQUENCE, &id, asked) || !ends(one, 0) ||
	    !der_take(&id, DER_SEQUENCE, &algorithm, NULL) ||
	    !der_take(&algorithm, DER_OID, &oid, NULL) ||
	    !der_take(&id, DER_OCTET_STRING, &name, NULL) ||
	    !der_take(&id, DER_OCTET_STRING, &key, NULL) ||
	    !der_take(&id, DER_INTEGER, &serial, NULL))
		return err_set(e, E_INVAL, "not an OCSP request in DER");
	*out = (struct ocsp_id){.with_null = algorithm.len > 0};
	while (out->hash < HASHES && !span_eq(oid, hash_oid(out->hash)))
		out->hash++;
	if (list.len > 0 || out->hash == HASHES || serial.len != CA_SERIAL_LEN)
		return err_set(e, E_NOTFOUND,
		    "the request must name exactly one certificate of this CA, "
		    "with "
		    "a supported hash algorithm");
	memcpy(out->serial, serial.p, CA_SERIAL_LEN);
	return E_OK;
}

/* ---- Answers: §4.2.1 ---- */

static void put_hash(struct buf *b, const EVP_MD *md, struct span of)
{
	uint8_t sum[EVP_MAX_MD_SIZE];
	unsigned len = 0;

	b->failed |= EVP_Digest(of.p, of.len, sum, &len, md, NULL) != 1;
	der_put(b, DER_OCTET_STRING, span_of(sum, len));
}

static bool put_id(struct buf *b, const struct ocsp_id *id, struct span issuer)
{
	size_t at = der_begin(b);
	struct spki_parts key;
	struct ca_cert c;

	if (id->hash >= HASHES || ca_cert_read(issuer, &c, NULL) != E_OK ||
	    spki_split(c.spki, &key, NULL) != E_OK)
		return false;
	der_put(b, DER_OID, hash_oid(id->hash));
	if (id->with_null != 0)
		der_put(b, DER_NULL, SPAN_EMPTY);
	der_end(b, at, DER_SEQUENCE);
	put_hash(b, hashes[id->hash](), c.subject);
	put_hash(b, hashes[id->hash](), key.bits);
	der_uint(b, DER_INTEGER, span_of(id->serial, CA_SERIAL_LEN));
	der_end(b, at, DER_SEQUENCE);
	return true;
}

bool ocsp_id_is(const struct ocsp_id *id, struct span issuer, struct span asked)
{
	struct buf own = {0};
	bool is = put_id(&own, id, issuer) && span_eq(buf_span(&own), asked);

	buf_free(&own);
	return is;
}

static void put_status(struct buf *b, const struct ocsp_status *s)
{
	size_t at = der_begin(b), reason;

	if (s->revoked_s == 0) {
		der_put(b, DER_CONTEXT_0, SPAN_EMPTY);
		return;
	}
	der_generalized_time(b, s->revoked_s);
	reason = der_begin(b);
	if (s->reason != CA_REASON_UNSPECIFIED) {
		der_u64(b, DER_ENUMERATED, s->reason);
		der_end(b, reason, DER_CONSTRUCTED_0);
	}
	der_end(b, at, DER_CONSTRUCTED_0 + 1);
}

bool ocsp_data(struct buf *out, const struct ocsp_status *s, struct span issuer,
    struct span responder_spki)
{
	uint64_t this_s = s->produced_s - CA_BACKDATE_S;
	size_t at = der_begin(out), one, next;
	struct spki_parts key;

	if (s->revoked_s > DER_TIME_MAX_S ||
	    this_s > DER_TIME_MAX_S - OCSP_LIFE_S ||
	    !crl_reason_valid(s->reason) ||
	    spki_split(responder_spki, &key, NULL) != E_OK)
		return false;
	put_hash(out, EVP_sha1(), key.bits);
	der_end(out, at, DER_CONSTRUCTED_0 + 2); /* byKey */
	der_generalized_time(out, s->produced_s);
	one = der_begin(out);
	if (!put_id(out, &s->id, issuer))
		return false;
	put_status(out, s);
	der_generalized_time(out, this_s);
	next = der_begin(out);
	der_generalized_time(out, this_s + OCSP_LIFE_S);
	der_end(out, next, DER_CONSTRUCTED_0);
	der_end(out, one, DER_SEQUENCE); /* SingleResponse */
	der_end(out, one, DER_SEQUENCE);
	der_end(out, at, DER_SEQUENCE);
	return true;
}

static bool put_basic(struct buf *b, const struct ocsp_answer *a,
    const struct ca_responder *r, const struct ca_view *v,
    const struct ca_issuer *by)
{
	struct pki_chain above = pki_chain_above(v, by->cert);
	size_t at = der_begin(b), certs;

	if (!ocsp_data(b, &a->is, by->cert, span_of(r->spki, sizeof(r->spki))))
		return false;
	put_algorithm(b, CA_KEY_P256);
	der_bits(b, span_of(a->sig, a->sig_len));
	certs = der_begin(b);
	if (!ocsp_responder_tbs(b, r, by->cert))
		return false;
	put_signature(b, certs, ca_key_kind(by->spki), r->signature);
	buf_add_span(b, by->cert);
	for (size_t i = 0; i < above.n; i++)
		buf_add_span(b, above.certs[i]);
	der_end(b, certs, DER_SEQUENCE);
	der_end(b, certs, DER_CONSTRUCTED_0);
	der_end(b, at, DER_SEQUENCE);
	return true;
}

bool ocsp_response(struct buf *out, const struct ocsp_answer *a,
    const struct ca_responder *r, const struct ca_view *v,
    const struct ca_issuer *by)
{
	size_t at = der_begin(out), bytes, basic;

	der_u64(out, DER_ENUMERATED, SUCCESSFUL);
	bytes = der_begin(out);
	der_oid(out, OID_OCSP_BASIC);
	basic = der_begin(out);
	if (!put_basic(out, a, r, v, by))
		return false;
	der_end(out, basic, DER_OCTET_STRING);
	der_end(out, bytes, DER_SEQUENCE);
	der_end(out, bytes, DER_CONSTRUCTED_0);
	der_end(out, at, DER_SEQUENCE);
	return true;
}

void ocsp_refusal(struct buf *out, enum code why)
{
	size_t at = der_begin(out);

	der_u64(out, DER_ENUMERATED,
	    why == E_INVAL                               ? MALFORMED
	    : why == E_NOTFOUND                          ? UNAUTHORIZED
	    : why == E_UNAVAILABLE || why == E_EXHAUSTED ? TRY_LATER
							 : INTERNAL_ERROR);
	der_end(out, at, DER_SEQUENCE);
}

/* ---- A responder's certificate ---- */

/* The hash of the ResponderID, by which clients look for the certificate. */
static void put_responder_key_id(struct buf *b, const struct ca_responder *r)
{
	uint8_t sum[CA_KEY_ID_LEN] = {0};
	struct spki_parts key;

	b->failed |=
	    spki_split(span_of(r->spki, sizeof(r->spki)), &key, NULL) != E_OK ||
	    EVP_Digest(key.bits.p, key.bits.len, sum, NULL, EVP_sha1(), NULL) !=
		1;
	ext_subject_key_id(b, sum);
}

static void put_responder_exts(struct buf *b, const struct ca_responder *r)
{
	struct exts all = exts_begin(b);
	struct ext x;

	ext_leaf_constraints(b);
	ext_key_usage(b, KU_DIGITAL_SIGNATURE);
	x = ext_begin(b, OID_EXT_KEY_USAGE, false);
	der_oid(b, OID_OCSP_SIGNING);
	der_end(b, x.value, DER_SEQUENCE);
	ext_end(b, x);
	if (r->key_id != 0)
		put_responder_key_id(b, r);
	ext_authority_key_id(b, span_of(r->issuer, CA_KEY_ID_LEN));
	x = ext_begin(b, OID_OCSP_NO_CHECK, false);
	der_put(b, DER_NULL, SPAN_EMPTY);
	ext_end(b, x);
	exts_end(b, all, 3);
}

/* Its serial is form, node, beginning and end: longer than any leaf's. */
bool ocsp_responder_tbs(
    struct buf *out, const struct ca_responder *r, struct span issuer)
{
	size_t at = der_begin(out);
	struct buf subject = {0};
	uint8_t serial[1 + 8 + 4 + 4] = {r->key_id != 0 ? 2 : 1};
	struct pki_issuer by;
	char name[48];

	if (pki_issuer_from_cert(issuer, &by, NULL) != E_OK ||
	    cert_times_check(r->not_before_s, r->not_after_s, NULL) != E_OK)
		return false;
	put_u64be(serial + 1, r->node);
	put_u32be(serial + 9, (uint32_t)r->not_before_s);
	put_u32be(serial + 13, (uint32_t)r->not_after_s);
	snprintf(name, sizeof(name), "OCSP responder of node %llu",
	    (unsigned long long)r->node);
	buf_add_span(&subject, issuer_name_prefix(&by));
	put_rdn(&subject, OID_COMMON_NAME, DER_UTF8_STRING, span_str(name));
	der_end(&subject, 0, DER_SEQUENCE);
	out->failed |= subject.failed;
	put_cert_head(out, &(struct cert_head){.by = by.kind,
			       .serial = span_of(serial, sizeof(serial)),
			       .issuer = by.name,
			       .subject = buf_span(&subject),
			       .not_before_s = r->not_before_s,
			       .not_after_s = r->not_after_s,
			       .spki = span_of(r->spki, sizeof(r->spki))});
	put_responder_exts(out, r);
	der_end(out, at, DER_SEQUENCE);
	buf_free(&subject);
	return true;
}
