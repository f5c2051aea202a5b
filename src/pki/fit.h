/* fit.h -- Does a trust domain fit under the constraints of a CA chain?  Asked
 * when a chain is installed and when a profile is set, so that the operator
 * hears it before a client does.
 *
 * What could never be issued is E_DENIED, with the name, the constraint and the
 * CA.  What fits only in part adds a line "Warning: ...\n" to warnings. */
#ifndef QUORATE_PKI_FIT_H
#define QUORATE_PKI_FIT_H

#include "pki/constraints.h"

/* The CAs above whatever is issued from now on: the newest issuer of a node,
 * the root, and the corporate chains of the root and the next one.  imported:
 * also the cross-certificate and the CAs above it. */
void pki_fit_path_of(
    struct pki_path *out, const struct ca_view *v, bool imported);

/* Workloads' SPIFFE IDs and usages, and istiod's usual name.
 *  in_mesh: warn of ztunnel; for a corporate chain, verifiers.h does. */
enum code pki_fit_domain(const struct pki_path *p, struct span trust_domain,
    bool in_mesh, struct buf *warnings, struct err *e) MUST_CHECK;
/* The names of its API certificate. */
enum code pki_fit_node(const struct pki_path *p, const struct ca_node *n,
    struct err *e) MUST_CHECK;
enum code pki_fit_profile(const struct pki_path *p, struct span trust_domain,
    const struct ca_profile *profile, struct buf *warnings,
    struct err *e) MUST_CHECK;
/* The three above, for every node and profile. */
enum code pki_fit_view(const struct pki_path *p, const struct ca_view *v,
    bool in_mesh, struct buf *warnings, struct err *e) MUST_CHECK;

#endif
