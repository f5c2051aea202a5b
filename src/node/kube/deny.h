/* deny.h -- Keeps the AuthorizationPolicies of kubernetes.deny_policies in step
 * with the blocks (ADR 89), and reports on them.  Owned by the node loop,
 * unless a function says otherwise. */
#ifndef QUORATE_NODE_KUBE_DENY_H
#define QUORATE_NODE_KUBE_DENY_H

#include "kube/mirror.h"

struct node;

/* Before the threads of src/kube start, and after they are freed. */
enum code deny_open(struct node *n, struct err *e) MUST_CHECK;
void deny_close(struct node *n);
/* What the thread for that cluster's API server is to tick; or NULL. */
struct mirror *deny_mirrors(const struct node *n, const char *cluster);

void deny_check(struct node *n); /* a duty */
/* "": there is none. */
const char *deny_alarm(const struct node *n);
/* The status's member deny_rules, for the caller to drop. */
json_t *deny_report(struct node *n);
/* The same for front_ops; any thread. */
json_t *deny_status(void *ctx, const char *rule);

#endif
