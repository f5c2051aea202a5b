/* census.h -- Finds the pods that are cut off and the workloads that cannot
 * renew, among all unexpired certificates of the log and the journal.
 *
 * A thread of its own reads them all when the refusals change, and from then on
 * the new ones.  It starts only when something is refused. */
#ifndef QUORATE_NODE_OBSERVE_CENSUS_H
#define QUORATE_NODE_OBSERVE_CENSUS_H

#include <jansson.h>
#include <stdint.h>

struct census;
struct node;

struct census *census_new(struct node *n); /* NULL: out of memory */
/* Before the store closes.  It may be called again, and with NULL. */
void census_stop(struct census *c);
void census_free(struct census *c);

/* Of front_ops; any thread. */
void census_add(void *ctx, json_t *status, unsigned wait_ms);

#endif
