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
/* Waits until it no longer votes, and warns if it had a shared issuer's key. */
void member_removed_wait(struct member_removed *m, struct session *s);

/* index: of the removal. */
void member_removed_print(
    FILE *f, struct session *s, const struct member_removed *m, uint64_t index);
void member_removed_json(json_t *o, const struct member_removed *m);

#endif
