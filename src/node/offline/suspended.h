/* suspended.h -- The suspensions that this node enforces: the log's, and those
 * in its journal (ADR 109).  Owned by the node loop, unless a function says
 * otherwise. */
#ifndef QUORATE_NODE_OFFLINE_SUSPENDED_H
#define QUORATE_NODE_OFFLINE_SUSPENDED_H

#include "ca/apply/suspend.h"

struct node;

/* Call it when the journal has changed, or more of it is merged.  True: the
 * publisher has something new. */
bool suspended_follow(struct node *n);

/* The journal's, for suspended_join.  Any thread, which must call it before it
 * reads the state. */
void suspended_copy(struct node *n, struct suspensions *out);
/* suspended_here for an issuer of that view.  Any thread. */
bool suspended_in(
    void *ctx, const struct ca_view *v, const struct ca_issuer *is);
/* Adds those of the journal that the view may lack, with the index 0.
 * Returns how many there are.  Any thread. */
size_t suspended_join(struct suspensions *all,
    const struct suspensions *journal, const struct ca_view *v);

/* Those that are in force now.  The node must have a state. */
void suspended_now(const struct node *n, struct suspensions *out);
/* Do this node's proxies refuse that issuer?  NULL is fine. */
bool suspended_here(const struct node *n, const struct ca_issuer *is);
/* The standing of a node under those, and whether it has that right. */
struct ca_who suspended_who(const struct node *n, uint64_t node);
bool suspended_grants(const struct node *n, uint64_t node, enum ca_right right);

#endif
