/* void_crl.h -- A CRL under an issuer's name whose signature does not verify.
 * Envoy and ztunnel then refuse every certificate of that issuer (ADR 109).
 * Any thread. */
#ifndef QUORATE_PKI_VOID_CRL_H
#define QUORATE_PKI_VOID_CRL_H

#include "ca/model/types.h"

/* Appends it as DER.  It has the issuer's validity and no entries, so every
 * node makes the same bytes.  Errors: E_INVAL, E_NOMEM. */
enum code void_crl_make(
    struct buf *out, const struct ca_issuer *is, struct err *e) MUST_CHECK;

/* Is that the signature of such a CRL? */
bool void_crl_has_signature(struct span sig);

#endif
