/* moves.h -- Peer addresses that are newer than this node's state
 * (docs/internals/adr/0079).  Owned by the node loop. */
#ifndef QUORATE_NODE_RAFT_MOVES_H
#define QUORATE_NODE_RAFT_MOVES_H

#include "ca/ca.h"

struct node;
struct peer;

/* Loads what the disk has.  Errors: E_NOMEM. */
enum code moves_start(struct node *n, struct err *e) MUST_CHECK;
void moves_close(struct node *n);

/* Where to dial that node: `logged`, of that revision, unless a newer address
 * is known.  Valid until the next call of this module. */
struct span moves_dial(
    const struct node *n, uint64_t id, struct span logged, uint64_t revision);
/* Forgets what the view has caught up with.  Called when the view changed. */
void moves_review(struct node *n);
/* By the clock: checks signatures again, and has a leader log the hints. */
void moves_run(struct node *n);

/* The Signed bytes for the next status message to that peer; or empty. */
struct span moves_tell(struct node *n, const struct peer *p);
/* What a peer told.  The peer may be gone after this. */
void moves_hear(struct node *n, struct peer *p, struct span signed_msg);
/* An operator's command, by HTTP: struct front_ops.  Any other thread. */
enum code moves_order(void *ctx, struct span signed_msg, struct err *e);

/* Is a newer address of that node known than the view has? */
bool moves_has(const struct node *n, uint64_t id);
/* The hint for that node, if the log can no longer take it; otherwise NULL. */
const struct ca_address *moves_stranded(const struct node *n, uint64_t id);

#endif
