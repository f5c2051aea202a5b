/* bundle_fetch.h -- One request to a bundle endpoint, authenticated as its
 * profile says (SPIFFE Federation §5.2).  It blocks.  Any thread. */
#ifndef QUORATE_NODE_OBSERVE_BUNDLE_FETCH_H
#define QUORATE_NODE_OBSERVE_BUNDLE_FETCH_H

#include "auth/spiffe_bundle.h"
#include "ca/ca.h"

struct node;

/* *out must be empty. */
enum code bundle_fetch(struct spiffe_bundle *out, const struct node *n,
    const struct ca_view *v, const struct ca_bundle *b,
    struct err *e) MUST_CHECK;

#endif
