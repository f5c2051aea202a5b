/* report.h -- What `quorate report` has read from a verified log, and the parts
 * of its HTML.  The parts append to r->html. */
#ifndef QUORATE_CLI_REPORT_H
#define QUORATE_CLI_REPORT_H

#include "ca/state/mem.h"
#include "cli/log/log_walk.h"
#include "cli/report/tally.h"
#include "cli/term/html.h"
#include "json/json.h"

struct report {
	struct period asked;
	struct period period; /* as far as the log goes */
	struct log_walk walk;
	struct tally *tally;
	uint64_t first_index, last_index; /* of the period; 0: it has none */
	/* The time of the first record after the last pruned one; 0: nothing is
	 * pruned. */
	uint64_t whole_since_ms, pruned_seen;
	json_t *former_roots; /* that were replaced during the period */
	json_t *former_keys;  /* of those, as rows of audit/key_places.h */
	json_t *members;      /* of a node's status; NULL: none was asked */
	json_t *keys;         /* as GET /v1/keys; report_keys */
	struct ca_view *then; /* who was trusted at the end of the period */
	/* The state at the checkpoint. */
	struct mem rows;
	struct ca *state;
	struct ca_view *last;
	json_t *limits; /* texts; report_find_limits */
	struct buf html;
};

/* "2026-01-31 08:00:00 UTC"; returns out. */
const char *report_time(char out[40], uint64_t unix_ms);
/* Appends a row, which it takes.  A failure shows in buf_check(&r->html). */
void report_add(struct report *r, json_t *rows, json_t *row);
/* Prints and drops the rows. */
void report_table(struct report *r, json_t *rows, const struct column *columns,
    const char *none);

/* ca.c */
void report_hierarchy(struct report *r);
void report_algorithms(struct report *r);
/* A CA certificate as a row of the hierarchy; NULL: out of memory. */
json_t *report_ca_row(const char *role, struct span cert, const char *holder);

/* keys.c */
void report_keys(struct report *r);
/* Prints r->keys as text. */
void report_print_keys(const struct report *r, FILE *out);

/* rules.c */
void report_policy(struct report *r);
void report_operators(struct report *r);
bool report_has_act(const struct report *r, const json_t *act);

/* log.c */
struct tally_group report_totals(const struct report *r);
void report_activity(struct report *r);
/* What this log cannot tell about this period, into r->limits. */
void report_find_limits(struct report *r);
void report_completeness(struct report *r);
void report_checkpoint(struct report *r);

/* page.c: the whole document. */
enum code report_write(struct report *r, struct err *e) MUST_CHECK;

#endif
