/* census_reading.h -- Reads the unexpired certificates of the log and the
 * journal for one set of refusals.  It holds no read transaction for long, and
 * never waits for the node loop.  For one thread, which is not that loop. */
#ifndef QUORATE_NODE_OBSERVE_CENSUS_READING_H
#define QUORATE_NODE_OBSERVE_CENSUS_READING_H

#include <jansson.h>
#include <stdatomic.h>
#include <stdint.h>

#include "base/err.h"

#define CENSUS_PODS_LISTED 200

struct census_reading;
struct node;

/* Only census_reading_go_on() uses n and stop.  NULL: out of memory. */
struct census_reading *census_reading_new(
    struct node *n, json_t *refusals, const atomic_bool *stop);
void census_reading_free(struct census_reading *r); /* NULL is fine */

/* Reads what is new.  After an error, r is of no more use.
 * Errors: E_UNAVAILABLE once *stop is set; those of cut_off_note(), the store
 * and the journal. */
enum code census_reading_go_on(
    struct census_reading *r, struct err *e) MUST_CHECK;
uint64_t census_reading_upto(const struct census_reading *r); /* a log index */
/* False: no expiry or revocation can change the result. */
bool census_reading_has_any(const struct census_reading *r);
/* {cut_off, unrenewed}, as in a status.  NULL: out of memory. */
json_t *census_reading_json(const struct census_reading *r);

#endif
