/* crl_write.c -- certificate revocation lists (RFC 5280 §5), v2. */
#include "pki/internal.h"

#include <string.h>

/* 7 is not used, 8 is for delta CRLs. */
bool crl_reason_valid(unsigned reason)
{
	return reason <= 10 && reason != 7 && reason != 8;
}

static enum code check_rows(
    const struct ca_revoked *rows, size_t n, struct err *e)
{
	for (size_t i = 0; i < n; i++) {
		if (!crl_reason_valid((unsigned)rows[i].reason))
			return err_set(e, E_INVAL,
			    "%d is not a reason of RFC 5280, section 5.3.1",
			    rows[i].reason);
		if (rows[i].revoked_s > DER_TIME_MAX_S)
			return err_set(e, E_INVAL,
			    "a revocation is dated after the year 9999");
	}
	return E_OK;
}

static void put_reason(struct buf *b, enum ca_reason reason)
{
	uint8_t value = (uint8_t)reason;
	size_t at = der_begin(b);
	struct ext x = ext_begin(b, OID_CRL_REASON, false);

	der_uint(b, DER_ENUMERATED, span_of(&value, 1));
	ext_end(b, x);
	der_end(b, at, DER_SEQUENCE);
}

/* revokedCertificates: absent if there are none (§5.1.2.6). */
static void put_rows(struct buf *b, const struct ca_revoked *rows, size_t n)
{
	size_t list = der_begin(b);

	if (n == 0)
		return;
	for (size_t i = 0; i < n; i++) {
		size_t at = der_begin(b);

		der_uint(
		    b, DER_INTEGER, span_of(rows[i].serial, CA_SERIAL_LEN));
		der_time(b, rows[i].revoked_s);
		if (rows[i].reason != 0)
			put_reason(b, rows[i].reason);
		der_end(b, at, DER_SEQUENCE);
	}
	der_end(b, list, DER_SEQUENCE);
}

void put_crl_head(
    struct buf *b, const struct ca_cert *by, uint64_t this_s, uint64_t next_s)
{
	der_u64(b, DER_INTEGER, 1); /* v2 */
	put_algorithm(b, ca_key_kind(by->spki));
	buf_add_span(b, by->subject);
	der_time(b, this_s);
	der_time(b, next_s);
}

void put_crl_exts(struct buf *b, const struct ca_cert *by, uint64_t number)
{
	struct ext x;

	ext_authority_key_id(b, ca_cert_authority(by));
	x = ext_begin(b, OID_CRL_NUMBER, false);
	der_u64(b, DER_INTEGER, number);
	ext_end(b, x);
}

enum code pki_crl_tbs(struct buf *out, struct span issuer_cert, uint64_t number,
    uint64_t this_s, uint64_t next_s, const struct ca_revoked *rows, size_t n,
    struct err *e)
{
	struct ca_cert issuer;
	struct exts list;
	size_t at = der_begin(out);
	enum code rc = ca_cert_read(issuer_cert, &issuer, e);

	if (rc != E_OK)
		return err_wrap(e, rc, "the issuer certificate");
	rc = cert_times_check(this_s, next_s, e);
	if (rc == E_OK)
		rc = check_rows(rows, n, e);
	if (rc != E_OK)
		return rc;
	put_crl_head(out, &issuer, this_s, next_s);
	put_rows(out, rows, n);
	list = exts_begin(out);
	put_crl_exts(out, &issuer, number);
	exts_end(out, list, 0);
	der_end(out, at, DER_SEQUENCE);
	return buf_check(out, e);
}

/* RFC 5280 §5.1.1.2: the algorithm outside is the one inside. */
uint32_t crl_signed_by(struct span tbs)
{
	struct span fields, version, algorithm;

	if (!der_take(&tbs, DER_SEQUENCE, &fields, NULL) ||
	    !der_take_uint(&fields, &version) ||
	    !der_take(&fields, DER_SEQUENCE, &algorithm, NULL))
		return 0;
	return algorithm_kind(algorithm);
}

enum code pki_crl_der(
    struct buf *out, struct span tbs, struct span sig, struct err *e)
{
	size_t at = der_begin(out);

	if (tbs.len == 0 || sig.len == 0 || sig.len > CA_ANY_SIG_MAX)
		return err_set(e, E_INVAL, "a CRL needs content and signature");
	buf_add_span(out, tbs);
	put_signature(out, at, crl_signed_by(tbs), sig);
	return buf_check(out, e);
}

enum code pki_crl_for_life(
    struct buf *sig, EVP_PKEY *key, struct span cert, struct err *e)
{
	struct buf tbs = {0};
	struct ca_cert c;
	enum code rc = ca_cert_read(cert, &c, e);

	if (rc == E_OK)
		rc = pki_crl_tbs(
		    &tbs, cert, 1, c.not_before_s, c.not_after_s, NULL, 0, e);
	if (rc == E_OK)
		rc = pki_sign(sig, key, buf_span(&tbs), e);
	buf_free(&tbs);
	return rc;
}
