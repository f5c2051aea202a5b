/* apply.h -- `quorate apply` for a file that has only the sections policy,
 * clusters and profiles. */
#ifndef QUORATE_CLI_POLICY_APPLY_H
#define QUORATE_CLI_POLICY_APPLY_H

#include "cli/cli.h"

/* path is for errors, and for the files that the text names. */
enum code apply_settings(struct cli_args *a, const char *path, struct span text,
    struct err *e) MUST_CHECK;

#endif
