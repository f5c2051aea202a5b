/* ordered.h -- Searches the log for what operators have ordered.  A node asks
 * the log, because its memory lacks what came before a restart or in a
 * snapshot.  For the node loop. */
#ifndef QUORATE_NODE_RAFT_ORDERED_H
#define QUORATE_NODE_RAFT_ORDERED_H

#include "ca/ca.h"

struct node;

struct order_query {
	uint64_t after;    /* a log index; UINT64_MAX matches nothing */
	uint64_t since_ms; /* by the log's time */
	bool (*matches)(const struct ca_view *v, const struct ca_admin *c,
	    const struct order_query *q);
	uint64_t node; /* for `matches` */
};

/* Does a command match?  It is also true if an entry cannot be read. */
bool ordered_any(const struct node *n, const struct order_query *q);

#endif
