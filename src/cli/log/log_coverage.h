/* log_coverage.h -- What a replayed log says about issuance without a quorum
 * (ADR 69): up to when each node's record is complete, the gaps that removed
 * nodes left, and late records whose times are implausible. */
#ifndef QUORATE_CLI_CMD_LOG_COVERAGE_H
#define QUORATE_CLI_CMD_LOG_COVERAGE_H

#include <jansson.h>
#include <stdio.h>

#include "ca/ca.h"

struct coverage;

struct coverage *coverage_new(void);    /* NULL: out of memory */
void coverage_free(struct coverage *c); /* NULL is fine */

/* Each accepted record, in order.  trust: the trust replay's view after it. */
enum code coverage_take(struct coverage *c, const struct ca_view *trust,
    const struct ca_record *record, struct err *e) MUST_CHECK;
/* In place of records that retention has pruned. */
void coverage_skip(struct coverage *c);

/* {nodes, gaps, late, implausible, implausible_count}, for a log that ends at
 * end_ms.  NULL: out of memory. */
json_t *coverage_json(
    const struct coverage *c, const struct ca_view *trust, uint64_t end_ms);
/* Prints that object, or nothing if no node ever had an offline window. */
void coverage_print(FILE *f, const json_t *o);

/* The times of a late record.  from_ms and until_ms are its node's open
 * interval when it was logged; 0: there is no such bound. */
struct late_times {
	uint64_t claimed_ms, logged_ms, from_ms, until_ms;
};

/* "future", "before_statement" or "after_window"; NULL if it is plausible. */
const char *coverage_doubt(const struct late_times *t);

#endif
