/* stalled.h -- Voters that the quorum needs, and that answer heartbeats but
 * take no entries or sign no tree heads.
 *
 * Raft counts them as a quorum, so the leader would stay in office and confirm
 * nothing.  With an offline window, a node therefore drops their Raft messages,
 * loses its leader and goes offline.  That cannot break Raft's safety.  Without
 * a window it only raises an alarm, because a leader still serves reads.
 *
 * A follower does the same with a peer that does not hear it. */
#ifndef QUORATE_NODE_RAFT_STALLED_H
#define QUORATE_NODE_RAFT_STALLED_H

#include <stdbool.h>

struct node;
struct peer;
struct raft_status;

/* Sets each peer's `stalled`. */
void stalled_watch(struct node *n, const struct raft_status *st);
bool stalled_drops(const struct node *n, const struct peer *p);

#endif
