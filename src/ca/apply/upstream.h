/* upstream.h -- The rules for the corporate CAs above a root.  Only for src/ca.
 *
 * Nodes replace the corporate CRLs outside trust entries, so a replay of trust
 * has older ones.  No outcome of a trust entry may depend on those rows. */
#ifndef QUORATE_CA_APPLY_UPSTREAM_H
#define QUORATE_CA_APPLY_UPSTREAM_H

#include "ca/internal.h"

/* Checks the upstream that an entry brings for that root, and fills in what
 * apply assigns.  had: the root's upstream so far.  False: out says why. */
bool upstream_check(const struct ca *ca, uint32_t level, struct span root,
    const struct ca_upstream *had, struct ca_upstream *u,
    struct ca_result *out);
/* Stores the CRLs that came with a checked upstream, unless newer ones are
 * there. */
enum code upstream_take_crls(
    struct ca *ca, const struct ca_upstream *u, struct err *e) MUST_CHECK;
/* Makes it the upstream of the current root. */
enum code upstream_put(
    struct ca *ca, const struct ca_upstream *u, struct err *e) MUST_CHECK;
/* Level 8, when a node is removed: raises the sequence, which is part of the
 * SPIFFE bundle's, to the log's time.  Every restore and recovery removes a
 * node, so the numbers of the entries that it lost are not used again. */
enum code upstream_skip_sequence(
    struct ca *ca, const struct ca_view *v, struct err *e) MUST_CHECK;
/* Deletes the superseded chains that have expired or whose root is gone, and
 * then does what upstream_prune_crls does.  Only for trust entries. */
enum code upstream_prune(struct ca *ca, struct err *e) MUST_CHECK;
/* Deletes the CRLs that are the newest for no certificate of any chain. */
enum code upstream_prune_crls(struct ca *ca, struct err *e) MUST_CHECK;
/* Appends what the root key's signature covers of an upstream. */
bool upstream_add_signed(struct buf *out, const struct ca_upstream *u);

/* The entry CA_UPSTREAM_CRL. */
enum code apply_upstream_crl(struct ca *ca, struct span der,
    struct ca_result *out, struct err *e) MUST_CHECK;
enum code upstream_genesis(struct ca *ca, const struct ca_genesis *g,
    struct ca_result *out, struct err *e) MUST_CHECK;
admin_fn upstream_set;

#endif
