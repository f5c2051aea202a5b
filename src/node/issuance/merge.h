/* merge.h -- Logs what this node journaled without a quorum (ADR 69).  Owned by
 * the node loop. */
#ifndef QUORATE_NODE_ISSUANCE_MERGE_H
#define QUORATE_NODE_ISSUANCE_MERGE_H

#include "base/buf.h"
#include "node/issuance/batch.h"

struct node;

struct merge {
	struct batch batch;
	size_t end;         /* of the batch that is under way, in the journal */
	size_t lifts_done;  /* the lifts before this position are answered */
	size_t lifts_end;   /* the same after the batch that is under way */
	size_t waits;       /* for so many answers */
	bool again;         /* one left open whether its record was logged */
	bool is_revocation; /* the batch is one, or a lift */
	bool is_lift;
	uint64_t done_index; /* all was merged by this log index; 0: not yet */
	uint64_t retry_ms;   /* monotonic */
};

/* For outbox_run: proposes the next batch, or empties the journal. */
void merge_run(struct node *n);
/* Can this node log now what it did without a quorum? */
bool merge_is_possible(struct node *n);

#endif
