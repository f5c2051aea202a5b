/* crl_overlay.h -- A view as it would be with corporate CRLs that the log does
 * not have yet (docs/internals/adr/0072).  Any thread. */
#ifndef QUORATE_PKI_CRL_OVERLAY_H
#define QUORATE_PKI_CRL_OVERLAY_H

#include "ca/ca.h"

struct crl_overlay {
	/* Borrows from the base and the CRLs.  Not for ca_view_ref. */
	struct ca_view view;
	struct ca_upstream_crl rows[CA_CRL_LINKS_MAX];
	/* The CRLs that count, because they are newer than the base's. */
	struct span newer[CA_CRL_LINKS_MAX];
	size_t newer_n;
};

/* crls: DER, one after another.  Each is verified, and one that apply would
 * refuse for any reason but its dates is ignored. */
void crl_overlay_make(
    struct crl_overlay *out, const struct ca_view *base, struct span crls);

#endif
