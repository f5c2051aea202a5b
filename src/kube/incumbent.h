/* incumbent.h -- the CA that a mesh has already when we come.  Its root is in
 * every namespace, and by that agents verify an istiod whose certificate that
 * CA signed: a root of ours alone in its place would cut them off.  So what it
 * keeps is left alone until that CA vouches for ours (`quorate root import`)
 * and istiods have a certificate of ours.  Belongs to who owns it. */
#ifndef QUORATE_KUBE_INCUMBENT_H
#define QUORATE_KUBE_INCUMBENT_H

#include <jansson.h>

#include "base/buf.h"

struct incumbent {
	bool gone;        /* we have written there: that is never taken back */
	size_t n;         /* objects that it keeps, as its owner counts */
	struct buf roots; /* what stands there, PEM */
};

/* Have we ever written this object?  NULL: it does not exist. */
bool incumbent_was_ours(const json_t *object);
/* Did another program create this ClusterTrustBundle? */
bool incumbent_made_bundle(const json_t *bundle);
/* It keeps an object with these roots; copied. */
void incumbent_has(struct incumbent *i, struct span roots);
bool incumbent_is_there(const struct incumbent *i);
void incumbent_free(struct incumbent *i);

#endif
