/* snapshot_in.h -- Receives a snapshot from a peer. */
#ifndef QUORATE_NODE_RAFT_SNAPSHOT_IN_H
#define QUORATE_NODE_RAFT_SNAPSHOT_IN_H

#include "wire/wire.h"

struct node;

struct shortage { /* a snapshot for which there was no room */
	uint64_t from, index;
	uint64_t bytes;    /* it takes at least so many */
	uint64_t until_ms; /* then it is tried again, as it may have shrunk */
};

struct incoming {                     /* snapshot_in.c's alone */
	struct snapshot_in *snapshot; /* NULL: none is coming */
	/* The stream that ended last, broken off or refused: what still comes
	 * of it is refused without another event. */
	uint64_t refused;
	struct shortage shortage;
};

enum code snapshot_in_chunk(struct node *n, uint64_t from,
    const struct wire_chunk *c, struct err *e) MUST_CHECK;
/* Is the snapshot of that index what was received and checked? */
bool snapshot_in_is_whole(const struct node *n, uint64_t index);
/* Is one coming?  Raft indexes: of the last record here, and of the snapshot.
 */
bool snapshot_in_progress(const struct node *n, uint64_t *have, uint64_t *of);
/* Why the leader's does not fit, and the next step; or NULL. */
const char *snapshot_in_space_fault(const struct node *n);
/* Before the installation is finished: the reader of what was received. */
void snapshot_in_close_ca(struct node *n);
void snapshot_in_drop(struct node *n);
/* Nothing of what that peer has sent is to be used. */
void snapshot_in_distrust(struct node *n, uint64_t from);
/* After raft had its turn. */
void snapshot_in_settle(struct node *n);
/* What the putter has done meanwhile. */
enum code snapshot_in_run(struct node *n, struct err *e) MUST_CHECK;

#endif
