/* crl_overlay.h -- A view as it would be with CRLs that the log does not have
 * yet: corporate ones (ADR 72) and offline ones (ADR 88).  Any thread. */
#ifndef QUORATE_PKI_CRL_OVERLAY_H
#define QUORATE_PKI_CRL_OVERLAY_H

#include "ca/apply/offline_crl.h"

struct crl_overlay {
	/* Borrows from the base and the CRLs.  Not for ca_view_ref. */
	struct ca_view view;
	struct ca_upstream_crl rows[CA_CRL_LINKS_MAX + 1];
	/* The corporate CRLs that are newer than the base's. */
	struct span newer[CA_CRL_LINKS_MAX];
	size_t newer_n;
};

/* crls: DER, one after another.  Each is verified, and one that apply would
 * refuse for any reason but its dates is ignored. */
void crl_overlay_signed(
    struct crl_overlay *out, const struct ca_view *base, struct span crls);
/* The same, and with what the notices among them say (crl_notice.h). */
void crl_overlay_make(
    struct crl_overlay *out, const struct ca_view *base, struct span crls);

/* Finds the issuer's CRL among crls; out->der is empty if there is none.  True:
 * it is newer than the logged one. */
bool crl_overlay_offline(const struct ca_view *v, struct span crls,
    const uint8_t issuer[CA_KEY_ID_LEN], struct ca_offline_crl *out);
/* The same.  True: it is published in place of the logged one. */
bool crl_overlay_published(const struct ca *ca, const struct ca_view *v,
    struct span crls, const uint8_t issuer[CA_KEY_ID_LEN],
    struct ca_offline_crl *out);

#endif
