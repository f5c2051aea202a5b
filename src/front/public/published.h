/* published.h -- what others need to trust us, as they read it: roots, SPIFFE
 * bundles, CRLs.  The same bytes for HTTP and for files. */
#ifndef QUORATE_FRONT_PUBLISHED_H
#define QUORATE_FRONT_PUBLISHED_H

#include "ca/ca.h"

/* Our own SPIFFE bundle (SPIFFE Trust Domain and Bundle §4), JSON. */
enum code published_bundle(
    const struct ca_view *v, struct buf *out, struct err *e) MUST_CHECK;
/* Bundles of the foreign trust domains:
 * {"trust_domains": {"TD": BUNDLE, ...}}. */
enum code published_federated(
    const struct ca_view *v, struct buf *out, struct err *e) MUST_CHECK;
/* The last good CRL of one issuer, DER.  E_NOTFOUND: it has none yet. */
enum code published_crl(const struct ca *ca, const struct ca_view *v,
    const uint8_t issuer[CA_KEY_ID_LEN], struct buf *out,
    struct err *e) MUST_CHECK;
/* The CRLs of the root, of each issuer and of the corporate CAs, as PEM.
 * For the proxies of the node `judge`, the issuers of v->suspended have void
 * CRLs.  With 0, all have their real ones. */
enum code published_crls(const struct ca *ca, const struct ca_view *v,
    uint64_t judge, struct buf *out, struct err *e) MUST_CHECK;
/* The same for verifiers outside the mesh: also those of shared issuers, and
 * beginning with that of `first`, which may be NULL. */
enum code published_every_crl(const struct ca *ca, const struct ca_view *v,
    const struct ca_issuer *first, struct buf *out, struct err *e) MUST_CHECK;

#endif
