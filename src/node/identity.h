/* identity.h -- how a node that Kubernetes started becomes one: its operator
 * speaks to it through the API server of its cluster, in the Secret
 * kubernetes.identity beside its pod (docs/reference/formats.md).  No port has
 * to be in reach of the operator, and no key leaves the place where it was
 * made. */
#ifndef QUORATE_NODE_IDENTITY_H
#define QUORATE_NODE_IDENTITY_H

#include "client/join.h"
#include "datadir/datadir.h"

/* Have dir ready for node_open, with what file says as its node.yaml: where
 * dir is no node's yet, wait for the operator, and meanwhile say so at /readyz.
 * *waited: there were threads, and keys in memory; the process is to begin
 * anew.  Before any thread. */
enum code identity_need(
    const char *dir, const char *file, bool *waited, struct err *e) MUST_CHECK;

/* The same wait, after that, for a node that lacks the keys of the lost one
 * that it restores.  by_operator: identity_need was called. */
enum code identity_need_keys(const char *dir, bool by_operator, bool *waited,
    struct err *e) MUST_CHECK;

/* The Secret, for a node that still joins; dir and c are borrowed. */
struct identity;
enum code identity_open(struct identity **out, const char *dir,
    const struct config *c, struct err *e) MUST_CHECK;
void identity_close(struct identity *i); /* NULL is fine */
/* The first node of a trust domain asks its operator there, as join_poll asks
 * others. */
enum code identity_poll(struct identity *i, struct span request,
    struct join_answer *out, struct err *e) MUST_CHECK;
/* Does the operator wait for a node with another token?  Then this one is to
 * begin anew. */
bool identity_is_outdated(struct identity *i);

#endif
