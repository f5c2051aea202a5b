/* review.h -- What `quorate report` has read from a verified log, and the parts
 * of its HTML.  The parts append to r->html. */
#ifndef QUORATE_CLI_REVIEW_H
#define QUORATE_CLI_REVIEW_H

#include "ca/state/mem.h"
#include "cli/log/log_walk.h"
#include "cli/report/tally.h"
#include "cli/term/html.h"
#include "json/json.h"

struct review {
	struct period asked;
	struct period period; /* as far as the log goes */
	struct log_walk walk;
	struct tally *tally;
	uint64_t first_index, last_index; /* of the period; 0: it has none */
	/* The time of the first record after the last pruned one; 0: nothing is
	 * pruned. */
	uint64_t whole_since_ms, pruned_seen;
	json_t *former_roots; /* that were replaced during the period */
	struct ca_view *then; /* who was trusted at the end of the period */
	/* The state at the checkpoint. */
	struct mem rows;
	struct ca *state;
	struct ca_view *last;
	json_t *limits; /* texts; review_find_limits */
	struct buf html;
};

/* "2026-01-31 08:00:00 UTC"; returns out. */
const char *review_time(char out[40], uint64_t unix_ms);
/* Appends a row, which it takes.  A failure shows in buf_check(&r->html). */
void review_add(struct review *r, json_t *rows, json_t *row);
/* Prints and drops the rows. */
void review_table(struct review *r, json_t *rows, const struct column *columns,
    const char *none);

/* review_ca.c */
void review_hierarchy(struct review *r);
void review_algorithms(struct review *r);
/* A CA certificate as a row of the hierarchy; NULL: out of memory. */
json_t *review_ca_row(const char *role, struct span cert, const char *holder);

/* review_rules.c */
void review_policy(struct review *r);
void review_operators(struct review *r);
bool review_has_act(const struct review *r, const json_t *act);

/* review_log.c */
struct tally_group review_totals(const struct review *r);
void review_activity(struct review *r);
/* What this log cannot tell about this period, into r->limits. */
void review_find_limits(struct review *r);
void review_completeness(struct review *r);
void review_checkpoint(struct review *r);

/* review_page.c: the whole document. */
enum code review_write(struct review *r, struct err *e) MUST_CHECK;

#endif
