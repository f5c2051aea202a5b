/* dry_run.h -- what commands would change, and whom they would hit. */
#ifndef QUORATE_CLI_DRY_RUN_H
#define QUORATE_CLI_DRY_RUN_H

#include "cli/session/session.h"

#define DRY_RUN_OPTION                                                         \
	{                                                                      \
		"--dry-run", NULL,                                             \
		    "change nothing; show what would change and which of "     \
		    "last week's requests would have been refused",            \
		    CLI_PLAIN                                                  \
	}

/* Prints that, of commands that set clusters, policy or profiles; a's session
 * is open.  E_DENIED: one of them would be refused. */
enum code dry_run(struct cli_args *a, const struct ca_admin *commands, size_t n,
    struct err *e) MUST_CHECK;

#endif
