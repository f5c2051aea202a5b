/* upstream_crl.h -- What a view says about the CRLs of corporate CAs. */
#ifndef QUORATE_CA_STATE_UPSTREAM_CRL_H
#define QUORATE_CA_STATE_UPSTREAM_CRL_H

#include "ca/ca.h"

/* Fills v->links from its upstreams, then its superseded chains, newest first.
 */
void ca_view_link_crls(struct ca_view *v, const struct ca_crypto *c);

struct ca_crl_verdict {
	const struct ca_crl_link *link; /* one that the CRL covers */
	struct ca_crl_facts facts;
};
/* May der replace a CRL of the view?  No time is checked: see ca_crl_in_force.
 * With E_OK, E_EXISTS (the view has it) and E_CONFLICT (it has a newer one),
 * *out is filled.  Other errors: E_NOTFOUND, E_INVAL, E_UNSUPPORTED. */
enum code ca_crl_judge(const struct ca_view *v, const struct ca_crypto *c,
    struct span der, struct ca_crl_verdict *out, struct err *e) MUST_CHECK;
/* E_CONFLICT if this verified CRL of that CA would lift the revocation of any
 * certificate of the view, although its number is lower. */
enum code ca_crl_lifts_none(const struct ca_view *v, const struct ca_crypto *c,
    struct span der, const uint8_t ca[SHA256_LEN], struct err *e) MUST_CHECK;
/* The row for a CRL that was accepted, with the ages of the one before. */
struct ca_upstream_crl ca_crl_row(
    const struct ca_view *v, const struct ca_crl_verdict *got, struct span der);

/* Has a corporate CA revoked the chain of that issuer, while the corporate root
 * is the trust anchor?  Then only nodes' own certificates are issued, so that
 * operators can repair it, and why says so. */
bool ca_issuer_cut_off(const struct ca_view *v, const struct ca_issuer *is,
    char *why, size_t size);

#endif
