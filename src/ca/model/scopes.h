/* scopes.h -- The namespaces and the cluster whose block stops a certificate.
 * Level 7.  Any thread. */
#ifndef QUORATE_CA_MODEL_SCOPES_H
#define QUORATE_CA_MODEL_SCOPES_H

#include "ca/model/holders.h"

/* The cluster; and the namespaces of the identity and of the requester, each
 * everywhere and in that cluster. */
#define SCOPES_MAX 5
#define SCOPE_LEN (2 * CA_NAME_MAX + 1) /* CLUSTER/NAMESPACE */

/* The names borrow from the request and from the struct itself. */
struct scopes {
	struct blockable names[SCOPES_MAX];
	size_t n;
	char text[2][SCOPE_LEN + 1];
};

/* A node's own certificate has none, so no block locks operators out. */
void scopes_of(struct scopes *out, const struct ca_issue *i);

static inline bool scope_is_kind(enum ca_revoke_by by)
{
	return by == CA_REVOKE_NAMESPACE || by == CA_REVOKE_CLUSTER;
}

/* Is it CLUSTER, or for a namespace NAMESPACE or CLUSTER/NAMESPACE? */
bool scope_is_name(enum ca_revoke_by by, struct span what);

/* Fills in `by` and `what` for the namespace and the cluster of a selection, of
 * which one may be empty.  `what` borrows from them or from `text`. */
void scope_of_selection(
    struct ca_revoke *out, const struct ca_select *s, char text[SCOPE_LEN + 1]);

#endif
