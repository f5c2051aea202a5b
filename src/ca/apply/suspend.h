/* suspend.h -- Suspends the issuers of nodes (ADR 109).
 * The questions are for any thread. */
#ifndef QUORATE_CA_APPLY_SUSPEND_H
#define QUORATE_CA_APPLY_SUSPEND_H

#include "ca/apply/standing.h"

/* The suspension, if that is all of the commands; or NULL.  It can be
 * journaled, and its lift cannot. */
const struct ca_suspend *ca_suspension_in(
    const struct ca_admin *commands, size_t n);

/* Could proxies accept that issuer's certificates, now or later? */
bool ca_issuer_can_pass(const struct ca_issuer *is, uint64_t now_s);
/* The same, or it is revoked but a former root has certified it under a
 * corporate anchor.  That root has no CRL any more, which ztunnel allows. */
bool ca_issuer_needs_void_crl(
    const struct ca_view *v, const struct ca_issuer *is, uint64_t now_s);
/* Has the node such an issuer?  Its suspension ends with the last of them. */
bool ca_node_can_pass(const struct ca_view *v, uint64_t node, uint64_t now_s);
/* Then a lift could only make the log forget that its cluster was stolen. */
bool ca_suspension_is_final(
    const struct ca_view *v, uint64_t node, uint64_t now_s);
#define SUSPENSION_IS_FINAL                                                    \
	"node %llu was removed, and its issuers are revoked or have expired, " \
	"so its suspension is final; give its cluster a new node"

/* Only for src/ca.  The first refuses what no later state could accept. */
bool suspend_check(
    const struct ca_view *v, const struct ca_suspend *c, struct ca_result *out);
enum code suspend_apply(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e) MUST_CHECK;
enum code suspend_lift(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e) MUST_CHECK;
enum code suspend_put(
    struct ca *ca, struct suspensions *all, struct err *e) MUST_CHECK;

#endif
