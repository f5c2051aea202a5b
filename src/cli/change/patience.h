/* patience.h -- How long a command waits for the nodes to publish a change.  It
 * goes on while they make progress, and shows that.  --timeout replaces both
 * limits. */
#ifndef QUORATE_CLI_PATIENCE_H
#define QUORATE_CLI_PATIENCE_H

#include "cli/session/session.h"

#define PATIENCE_OPTION                                                        \
	{                                                                      \
		"--timeout", "DURATION",                                       \
		    "how long to wait for the nodes (default: while they "     \
		    "make progress, up to 30m)",                               \
		    CLI_PLAIN                                                  \
	}

/* What the nodes still have to do. */
struct backlog {
	uint64_t records; /* of journals, to be merged */
	uint64_t objects; /* in Kubernetes, to be written */
};

/* Times are monotonic. */
struct patience {
	uint64_t began_ms, end_ms;
	uint64_t idle_ms;     /* so long it waits without progress */
	uint64_t progress_ms; /* of the last progress; 0: there was none */
	uint64_t told_ms;
	struct backlog left;
};

/* A usage error if --timeout is no duration. */
enum code patience_usage(const struct cli_args *a, struct err *e) MUST_CHECK;

void patience_begin(struct patience *p, const struct cli_args *a,
    unsigned idle_s, uint64_t now_ms);
/* Pure.  False: the time is up. */
bool patience_lasts(struct patience *p, struct backlog left, uint64_t now_ms);
/* The same now.  If it lasts, this shows the backlog on f and pauses.  Call
 * terminal_waited() after the last. */
bool patience_wait(struct patience *p, struct backlog left, FILE *f);
unsigned patience_spent_s(const struct patience *p);
/* How much of a further wait fits before the timeout. */
unsigned patience_left_s(const struct patience *p, unsigned wanted_s);

#endif
