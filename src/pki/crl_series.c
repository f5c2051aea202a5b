#include "pki/crl_series.h"

#include "pki/internal.h"
#include "pki/issuer_exts.h"

#define BACKDATE_S 3600 /* clients' clocks differ */

struct series {
	struct ca_cert root;
	struct span point; /* the distributionPoint, with its tag */
	uint64_t from_s;   /* thisUpdate of the first CRL */
};

/* RFC 5280 §5.2.5: it says nothing about the root's other certificates. */
static void put_scope(struct buf *b, struct span point)
{
	struct ext x = ext_begin(b, OID_CRL_SCOPE, true);

	buf_add_span(b, point);
	der_put(b, DER_CONTEXT_0 + 2, span_of("\xff", 1)); /* only CAs */
	der_end(b, x.value, DER_SEQUENCE);
	ext_end(b, x);
}

static enum code make_tbs(
    struct buf *b, const struct series *s, uint64_t number, struct err *e)
{
	uint64_t this_s = s->from_s + (number - 1) * CRL_SERIES_STEP_S;
	uint64_t next_s = this_s + (uint64_t)CA_CRL_LIFE_S;
	struct exts list;
	enum code rc = cert_times_check(this_s, next_s, e);

	if (rc != E_OK)
		return rc;
	buf_clear(b);
	put_crl_head(b, &s->root, this_s, next_s);
	list = exts_begin(b);
	put_crl_exts(b, &s->root, number);
	put_scope(b, s->point);
	exts_end(b, list, 0);
	der_end(b, 0, DER_SEQUENCE);
	return buf_check(b, e);
}

static uint64_t number_at(const struct series *s, uint64_t now_s)
{
	uint64_t served_s = s->from_s + BACKDATE_S;

	return 1 +
	       (now_s > served_s ? (now_s - served_s) / CRL_SERIES_STEP_S : 0);
}

enum code crl_series_make(struct buf *out, const struct issuer_plan *p,
    struct span issuer_cert, struct err *e)
{
	struct series s = {.from_s = p->from_s - BACKDATE_S};
	struct buf point = {0}, tbs = {0}, sig = {0};
	struct ca_cert is;
	enum code rc = ca_cert_read(p->root_cert, &s.root, e);

	if (rc != E_OK || (rc = ca_cert_read(issuer_cert, &is, e)) != E_OK)
		return rc;
	issuer_point_put(&point, p, s.root.key_id, is.key_id);
	s.point = buf_span(&point);
	buf_add_span(out, s.point);
	der_time(out, s.from_s);
	rc = buf_check(&point, e);
	for (uint64_t n = 1; rc == E_OK && n <= number_at(&s, is.not_after_s);
	     n++) {
		buf_clear(&sig);
		if ((rc = make_tbs(&tbs, &s, n, e)) == E_OK)
			rc = pki_issuer_sign(
			    &sig, p->root_key, buf_span(&tbs), e);
		der_put(out, DER_OCTET_STRING, buf_span(&sig));
	}
	buf_free(&point);
	buf_free(&tbs);
	buf_free(&sig);
	return rc == E_OK ? buf_check(out, e) : rc;
}

static bool take_head(struct span *series, struct series *s)
{
	struct span names;

	return der_take(series, DER_CONSTRUCTED_0, &names, &s->point) &&
	       der_take_time(series, &s->from_s);
}

uint64_t crl_series_signed_s(struct span series)
{
	struct series s;

	return take_head(&series, &s) ? s.from_s + BACKDATE_S : 0;
}

enum code crl_series_at(struct buf *out, struct span series,
    struct span root_cert, uint64_t now_s, struct err *e)
{
	struct span sig = SPAN_EMPTY;
	struct buf tbs = {0};
	struct series s;
	enum code rc = ca_cert_read(root_cert, &s.root, e);
	bool has = take_head(&series, &s);

	if (rc != E_OK)
		return rc;
	for (uint64_t n = 1; has && n <= number_at(&s, now_s); n++)
		has = der_take(&series, DER_OCTET_STRING, &sig, NULL);
	if (!has)
		return err_set(e, E_NOTFOUND,
		    "that root has signed no current CRL for this issuer");
	if ((rc = make_tbs(&tbs, &s, number_at(&s, now_s), e)) == E_OK)
		rc = pki_crl_der(out, buf_span(&tbs), sig, e);
	buf_free(&tbs);
	return rc;
}
