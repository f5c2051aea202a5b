/* sds_stores.h -- The content of the SDS secret FEDERATED.  Any thread. */
#ifndef QUORATE_FRONT_GRPC_SDS_STORES_H
#define QUORATE_FRONT_GRPC_SDS_STORES_H

#include "ca/ca.h"

/* Appends our own trust store, with these roots and CRLs (PEM), and one for
 * each federated trust domain.  No foreign bundle can make it fail. */
enum code sds_stores_render(struct buf *out, const struct ca_view *v,
    struct span roots, struct span crls, uint64_t now_s,
    struct err *e) MUST_CHECK;

#endif
