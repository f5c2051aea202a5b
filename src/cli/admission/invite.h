/* invite.h -- Gets the join request of a node that the Helm chart installed,
 * or of one on this machine. */
#ifndef QUORATE_CLI_INVITE_H
#define QUORATE_CLI_INVITE_H

#include "cli/kube/join_request.h"
#include "cli/session/session.h"

/* Gives the node a join token, and waits for its request.  A cluster that is
 * not registered yet is staged (session_stage).  *r is to be freed also after
 * an error.  *approved is the node's id, and *r is untouched, if the request of
 * an earlier run has been approved; otherwise 0.
 * Errors: E_DENIED with s->change->ordered if the join token needs an
 * approval of its own; E_EXISTS if the node already has an identity. */
enum code invite_node(struct session *s, const char *cluster,
    struct join_request *r, uint64_t *approved, struct err *e) MUST_CHECK;

/* The same for a node that is open, with a token that never enters the log.  A
 * node that has asked already keeps its keys. */
struct kube_node;
enum code invite_through_secret(struct session *s, const struct kube_node *k,
    struct join_request *r, struct err *e) MUST_CHECK;

/* Creates a node in dir with the node.yaml of the node `former` in `like`,
 * unless one waits there already.  Its join token never enters the log.  *r is
 * to be freed also after an error. */
enum code invite_here(struct session *s, const char *dir, const char *like,
    uint64_t former, struct join_request *r, struct err *e) MUST_CHECK;

/* The request of the node that waits in dir. */
enum code invite_read_here(
    const char *dir, struct join_request *r, struct err *e) MUST_CHECK;
/* The checks that the nodes make of a request which is sent to them. */
enum code invite_check_request(struct session *s, const char *cluster,
    const struct join_request *r, struct err *e) MUST_CHECK;

#endif
