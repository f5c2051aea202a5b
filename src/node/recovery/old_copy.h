/* old_copy.h -- Notices that this node started from an old copy of its data.
 *
 * It only reports.  A peer can lie about what this node acknowledged, so
 * nothing here changes the log, the state or a vote.  Owned by the node loop.
 */
#ifndef QUORATE_NODE_RECOVERY_OLD_COPY_H
#define QUORATE_NODE_RECOVERY_OLD_COPY_H

#include "wire/wire.h"

struct node;

struct old_copy {
	bool in_step;          /* it has led or followed since it started */
	bool logged;           /* the event, which is written once */
	uint64_t index;        /* that a leader says it acknowledged; 0: none */
	uint64_t signed_index; /* of a head that it provably signed; 0: none */
	uint64_t last_index;   /* of its log, when it noticed */
};

void old_copy_accepted(struct node *n, const struct raft_message *m);
/* Raft refused m.  True if an old copy is the likely cause. */
bool old_copy_explains(struct node *n, const struct raft_message *m);
/* Looks for this node's signature on a tree head beyond its own log. */
void old_copy_hear(struct node *n, uint64_t peer, const struct wire_vouched *v);
/* True while the node cannot follow its leader for this reason. */
bool old_copy_is_stuck(const struct node *n, char *why, size_t size);
/* Also after it has caught up, if its own signature proved the loss. */
bool old_copy_alarm(const struct node *n, char *why, size_t size);

#endif
