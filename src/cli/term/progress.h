/* progress.h -- Counts log entries on the terminal while a command works. */
#ifndef QUORATE_CLI_PROGRESS_H
#define QUORATE_CLI_PROGRESS_H

#include "cli/cli.h"

struct progress {
	FILE *f; /* NULL: nothing is shown */
	uint64_t told_ms;
	bool told;
};

/* Shows nothing unless standard error is a terminal. */
void progress_begin(struct progress *p, const struct cli_args *a);
void progress_show(struct progress *p, uint64_t done);
void progress_end(struct progress *p);

#endif
