/* chains.h -- Which corporate chains are still in use, and so which CRLs nodes
 * fetch and publish (ADR 90).  Results borrow from the view.  Any thread. */
#ifndef QUORATE_CA_QUERY_CHAINS_H
#define QUORATE_CA_QUERY_CHAINS_H

#include "ca/ca.h"

/* When the last workload that got this chain and anchor from a node renews. */
uint64_t ca_superseded_renewed_s(
    const struct ca_view *v, const struct ca_superseded *s);
/* When no proxy presents the chain any more.  That is later if an istiod or an
 * imported CA still issues under it. */
uint64_t ca_superseded_until_s(
    const struct ca_view *v, const struct ca_superseded *s);

enum ca_audience {
	CA_FOR_MESH,
	CA_FOR_ANYONE, /* long-lived certificates count too */
};
/* Until when a certificate may need the link's CRL; UINT64_MAX: no end yet. */
uint64_t ca_link_until_s(
    const struct ca_view *v, const struct ca_crl_link *l, enum ca_audience who);
/* The corporate CRLs to publish, each once, in the order that suits a verifier
 * which takes the first match.  Returns how many there are. */
size_t ca_corporate_crls(const struct ca_view *v, uint64_t now_s,
    enum ca_audience who, struct span out[CA_CRL_LINKS_MAX]);

/* The chain for a new workload certificate: the root's, but still the one
 * before while a CRL that only the new one needs is on its way to proxies. */
const struct ca_upstream *ca_chain_for_workloads(
    const struct ca_view *v, uint64_t now_ms);
/* Has a corporate CA revoked the chain that came with this certificate? */
bool ca_chain_is_revoked(const struct ca_view *v, const struct ca_issue *i);

#endif
