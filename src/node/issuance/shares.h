/* shares.h -- Passes the keys of shared issuers on to the other issuing nodes,
 * and logs that this node has them (ca/apply/shared.h).  Owned by the node
 * loop. */
#ifndef QUORATE_NODE_ISSUANCE_SHARES_H
#define QUORATE_NODE_ISSUANCE_SHARES_H

#include <stddef.h>
#include <stdint.h>

struct node;

struct shares {
	uint64_t next_ms; /* monotonic: of the next attempt, */
	size_t seen;      /* unless the view has another number of shares */
};

/* A duty: proposes at most one share. */
void shares_check(struct node *n);

#endif
