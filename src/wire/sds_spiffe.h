/* sds_spiffe.h -- A validation context for Envoy's SPIFFE validator, which has
 * a trust store for each trust domain. */
#ifndef QUORATE_WIRE_SDS_SPIFFE_H
#define QUORATE_WIRE_SDS_SPIFFE_H

#include "base/buf.h"

/* Appends one store: certificates and CRLs, PEM.  Envoy rejects an empty store,
 * and two of one name. */
enum code wire_sds_store_add(struct buf *stores, struct span trust_domain,
    struct span pem, struct err *e) MUST_CHECK;

/* As wire_sds_response_encode, with at least one store. */
enum code wire_sds_spiffe_encode(struct buf *out, struct span name,
    struct span version, struct span stores, struct err *e) MUST_CHECK;

#endif
