/* crl_series.h -- The CRLs that a root signs in advance for one shared issuer
 * (ADR 92).  They list nothing, so a series keeps only their signatures:
 * docs/reference/formats/certificates.md.  Any thread. */
#ifndef QUORATE_PKI_CRL_SERIES_H
#define QUORATE_PKI_CRL_SERIES_H

#include "pki/issuer_keys.h"

#define CRL_SERIES_STEP_S (5 * 86400ULL)
#define CRL_SERIES_NUMBER_MAX (CA_SHARED_LIFE_S / CRL_SERIES_STEP_S + 1)

/* Appends the series for a certificate that p made with PKI_OWN_CRL, from
 * p->from_s until it expires. */
enum code crl_series_make(struct buf *out, const struct issuer_plan *p,
    struct span issuer_cert, struct err *e) MUST_CHECK;
/* Appends the CRL for that time, in DER.  Its signature is not verified.
 * Errors: E_NOTFOUND if the series has none, or is malformed. */
enum code crl_series_at(struct buf *out, struct span series,
    struct span root_cert, uint64_t now_s, struct err *e) MUST_CHECK;
/* When the root signed it; 0: it is empty or malformed. */
uint64_t crl_series_signed_s(struct span series);

#endif
