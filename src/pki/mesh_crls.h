/* mesh_crls.h -- The corporate CRLs that proxies get.  Any thread. */
#ifndef QUORATE_PKI_MESH_CRLS_H
#define QUORATE_PKI_MESH_CRLS_H

#include "ca/query/chains.h"

/* As ca_corporate_crls.  A CRL that no proxy needs is for the mesh only if all
 * can parse it, because one that they cannot voids the whole file. */
size_t pki_corporate_crls(const struct ca_view *v, uint64_t now_s,
    enum ca_audience who, struct span out[CA_CRL_LINKS_MAX]);

#endif
