/* root_change.h -- When the current root took over, and what still depends on
 * the one before it.  Owned by the node loop. */
#ifndef QUORATE_NODE_OBSERVE_ROOT_CHANGE_H
#define QUORATE_NODE_OBSERVE_ROOT_CHANGE_H

#include <stdint.h>

struct node;
struct front_status;

/* Starts as {0}. */
struct root_change {
	uint64_t read;  /* trust entries up to that index are looked at */
	uint64_t at_ms; /* 0: the first root is the current one */
};

/* Sets backup_outdated and untrusted_before_ms. */
void root_change_report(struct node *n, struct front_status *out);

#endif
