/* shared_limits.h -- The name constraints of a shared issuer, which limit what
 * a leaked key can vouch for (ADR 92).  Any thread.
 *
 * A "restriction" is the operators' part of them: permitted GeneralSubtrees in
 * DER, one behind the other.  An empty one restricts nothing. */
#ifndef QUORATE_PKI_SHARED_LIMITS_H
#define QUORATE_PKI_SHARED_LIMITS_H

#include "ca/ca.h"

/* Appends the restriction to these domains and networks.  Errors: E_INVAL. */
enum code shared_restriction_make(struct buf *out, const struct ca_view *v,
    const struct span *names, size_t n, struct err *e) MUST_CHECK;
/* That of an issuer's certificate, from which it borrows. */
struct span shared_restriction_of(struct span cert);

/* How much of istiod and the nodes an issuer excludes. */
enum shared_exclusion {
	SHARED_EXCLUDES_NOTHING,
	SHARED_EXCLUDES_NAMES, /* their own DNS names */
	SHARED_EXCLUDES_ALL,   /* also their IP addresses and namespaces */
};

/* Appends the whole extension for a new issuer; check the buffer. */
void shared_constraints_put(struct buf *out, const struct ca_view *v,
    struct span restriction, enum shared_exclusion exclusion);
/* False for an issuer that release 1.1 signed. */
bool shared_has_limits(struct span cert);
enum shared_exclusion shared_exclusion_of(struct span cert);
/* Appends, for people, the domains and networks that it can vouch for. */
void shared_limits_text(struct buf *out, struct span cert);

/* Has that issuer had a certificate for which nodes serve no CRL? */
bool shared_has_chain_without_crl(
    const struct ca_view *v, const struct ca_issuer *is);
/* Appends a line for each limit that a shared issuer in force lacks.  only: a
 * node whose next addresses alone are looked at, or NULL. */
void shared_warnings(struct buf *out, const struct ca_view *v,
    const struct ca_node *only, uint64_t now_s);

#endif
