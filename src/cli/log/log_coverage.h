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

/* A member that has had an issuer. */
struct covered_node {
	uint64_t node;
	char cluster[CA_NAME_MAX + 1];
	uint64_t complete_ms;  /* the log has its certificates; 0: not known */
	uint64_t may_issue_ms; /* offline, until then; 0: it may not */
};

/* When a removed node may have issued certificates that the log lacks. */
struct coverage_gap {
	uint64_t node;
	char cluster[CA_NAME_MAX + 1];
	uint64_t from_ms, until_ms; /* from_ms 0: not known */
	bool issuers_revoked;
};

struct coverage_result {
	bool allowed; /* some node has had an offline window */
	struct covered_node *nodes;
	struct coverage_gap *gaps;
	size_t nodes_n, gaps_n;
	uint64_t late, implausible_n;
	json_t *implausible; /* the first of those, as rows to print */
};

/* For a log that ends at end_ms.  Free *out also after an error, E_NOMEM. */
enum code coverage_conclude(struct coverage_result *out,
    const struct coverage *c, const struct ca_view *trust, uint64_t end_ms,
    struct err *e) MUST_CHECK;
void coverage_result_free(struct coverage_result *r);

/* Rows for a table, and the whole for -o json.  NULL: out of memory. */
json_t *coverage_node_rows(const struct coverage_result *r);
json_t *coverage_gap_rows(const struct coverage_result *r);
json_t *coverage_json(const struct coverage_result *r);
/* It prints nothing unless r->allowed. */
void coverage_print(FILE *f, const struct coverage_result *r);

/* The times of a late record.  from_ms and until_ms are its node's open
 * interval when it was logged; 0: there is no such bound. */
struct late_times {
	uint64_t claimed_ms, logged_ms, from_ms, until_ms;
};

/* "future", "before_statement" or "after_window"; NULL if it is plausible. */
const char *coverage_doubt(const struct late_times *t);

#endif
