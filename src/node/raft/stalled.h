/* stalled.h -- Voters that answer heartbeats, but cannot append to their log.
 *
 * Raft counts them as a quorum, so a leader that needs them would stay in
 * office and commit nothing.  A node therefore drops their Raft messages while
 * the other voters are no majority.  It then has no leader, says so, and uses
 * its offline window.  Dropping messages cannot break Raft's safety. */
#ifndef QUORATE_NODE_RAFT_STALLED_H
#define QUORATE_NODE_RAFT_STALLED_H

struct node;
struct raft_status;

/* Sets each peer's `stalled`. */
void stalled_watch(struct node *n, const struct raft_status *st);

#endif
