/* trust_watch.h -- Raises an alarm while proxies reject a chain in use with the
 * roots and CRLs that this node publishes (ADR 91). */
#ifndef QUORATE_NODE_OBSERVE_TRUST_WATCH_H
#define QUORATE_NODE_OBSERVE_TRUST_WATCH_H

#include "base/buf.h"

struct node;

/* The last check.  Only its own thread reads and writes this. */
struct trust_watch {
	uint64_t trust_index, crls, minute;
	struct err verdict;
};

enum code trust_watch_start(struct node *n, struct err *e) MUST_CHECK;

#endif
