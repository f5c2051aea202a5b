/* lacking.h -- What a published CRL lacks.  For the node loop. */
#ifndef QUORATE_NODE_OFFLINE_LACKING_H
#define QUORATE_NODE_OFFLINE_LACKING_H

#include "ca/model/crl_rows.h"

struct ca_crl;
struct node;

/* The unexpired certificates that the log or the journal revokes, and that this
 * node's edition of c does not list.  Free out->v, also after an error. */
enum code lacking_rows(const struct node *n, const struct ca_crl *c,
    struct crl_rows *out, struct err *e) MUST_CHECK;

/* The log index up to which every cluster has the CRLs.  All count for a deny
 * rule, because one istiod may configure the proxies of all. */
uint64_t lacking_published(struct node *n);
/* A cluster in which a namespace lacks them all the same; or empty.  Call it
 * after lacking_published. */
struct span lacking_cluster(struct node *n);

/* The certificates that would pass somewhere without a deny rule. */
struct exposed {
	uint64_t certificates;
	uint64_t until_s; /* when the last expires */
};

/* Those under that rule that this node knows to be revoked, and that are on no
 * logged CRL which every cluster has.  Errors: also E_UNAVAILABLE. */
enum code lacking_under_rule(struct node *n, const char *rule,
    struct exposed *out, struct err *e) MUST_CHECK;

#endif
