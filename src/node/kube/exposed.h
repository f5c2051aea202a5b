/* exposed.h -- The revoked certificates that would pass in some cluster without
 * a deny rule.  For the node loop. */
#ifndef QUORATE_NODE_KUBE_EXPOSED_H
#define QUORATE_NODE_KUBE_EXPOSED_H

#include "base/buf.h"

struct node;

/* The log index up to which every cluster has the CRLs.  All count for a deny
 * rule, because one istiod may configure the proxies of all. */
uint64_t exposed_published(struct node *n);
/* A cluster in which a namespace lacks them all the same; or empty.  Call it
 * after exposed_published. */
struct span exposed_cluster(struct node *n);

struct exposed {
	uint64_t certificates;
	uint64_t until_s; /* when the last expires */
};

/* Those under that rule that this node knows to be revoked, and that are on no
 * logged CRL which every cluster has.  Errors: also E_UNAVAILABLE. */
enum code exposed_count(struct node *n, const char *rule, struct exposed *out,
    struct err *e) MUST_CHECK;

#endif
