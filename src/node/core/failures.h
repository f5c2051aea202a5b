/* failures.h -- Whether real requests keep failing, although this node is meant
 * to issue.  Each success makes up for one failure.  Pure; not thread-safe. */
#ifndef QUORATE_NODE_CORE_FAILURES_H
#define QUORATE_NODE_CORE_FAILURES_H

#include <stdbool.h>
#include <stdint.h>

/* Begins as all zero, and is forgotten by setting it so. */
struct failures {
	unsigned excess;
	uint64_t first_ms, last_ms;
	char why[160]; /* of the last */
};

void failures_add(struct failures *f, const char *why, uint64_t now_ms);
void failures_succeed(struct failures *f);
bool failures_are_recent(const struct failures *f, uint64_t now_ms);
/* For longer than an election or a reconnection takes. */
bool failures_last(const struct failures *f, uint64_t now_ms);

#endif
