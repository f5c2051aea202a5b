/* unlisted.h -- Revoked, unexpired certificates that are on no CRL that this
 * node publishes, and why.  Owned by the node loop, unless a function says
 * otherwise. */
#ifndef QUORATE_NODE_OBSERVE_UNLISTED_H
#define QUORATE_NODE_OBSERVE_UNLISTED_H

#include "ca/model/types.h"

struct node;
struct json_t;

struct unlisted_watch {
	uint64_t next_ms;  /* monotonic */
	uint64_t since_ms; /* there have been some since then; or 0 */
	char alarm[400];   /* empty: none */
};

/* Sets the gauge and the alarm. */
void unlisted_check(struct node *n);

/* The callback of struct front_ops; any thread. */
enum code unlisted_report(void *ctx, const struct ca_admin *commands, size_t n,
    struct json_t *out, struct err *e);

#endif
