/* bundle_followed.h -- The roots that this node last fetched from an
 * https_spiffe endpoint, in its data directory.  They authenticate only that
 * endpoint, so the node follows rotations that are not logged yet.  They are
 * void once the endpoint ID changes, the nodes agree on roots, or operators
 * replace or remove the roots.  Only the poller's thread calls these. */
#ifndef QUORATE_NODE_OBSERVE_BUNDLE_FOLLOWED_H
#define QUORATE_NODE_OBSERVE_BUNDLE_FOLLOWED_H

#include "ca/ca.h"

/* Appends them as PEM, unless they are void, damaged or unreadable. */
void bundle_followed_add(struct buf *pem, const char *dir,
    const struct ca_view *v, const struct ca_bundle *b);
/* Writes only if they differ.  A failure is logged. */
void bundle_followed_put(const char *dir, const struct ca_view *v,
    const struct ca_bundle *b, const struct ca_served *got);
void bundle_followed_drop(const char *dir, struct span trust_domain);

#endif
