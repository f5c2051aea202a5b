/* member_removed.h -- What follows the removal of a node, for `member remove`
 * and `submit`. */
#ifndef QUORATE_CLI_MEMBER_REMOVED_H
#define QUORATE_CLI_MEMBER_REMOVED_H

#include "cli/session/session.h"

struct member_removed {
	uint64_t id;
	char cluster[CA_NAME_MAX + 1];
	char until[32]; /* it may sign offline so long; empty: it may not */
	bool left;      /* it no longer votes */
	bool complete;  /* its last CRL has closed its offline window */
};

/* Call it before the removal, while the nodes still know its window. */
void member_removed_begin(
    struct member_removed *m, struct session *s, uint64_t id);
/* After the removal at that log index: waits until the node no longer votes,
 * and reports that in words, or else in members of the object. */
void member_removed_finish(struct member_removed *m, struct session *s,
    uint64_t index, FILE *words, json_t *object);

#endif
