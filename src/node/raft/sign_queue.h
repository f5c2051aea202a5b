/* sign_queue.h -- Limits how many leaves the signer has at once.
 * Owned by the node loop. */
#ifndef QUORATE_NODE_RAFT_SIGN_QUEUE_H
#define QUORATE_NODE_RAFT_SIGN_QUEUE_H

#include "node/core/node.h"

/* Must this leaf wait for an answer of the signer? */
bool sign_queue_is_full(const struct node *n, const struct ca_issue *i);
/* The signer has answered for a leaf, that long after it was asked. */
void sign_queue_note(uint64_t taken_ms);

#endif
