/* alone.h -- quorate recover --alone: one node's folder is all that is left. */
#ifndef QUORATE_CLI_ALONE_H
#define QUORATE_CLI_ALONE_H

#include "cli/cli.h"

/* dir: the node's data directory. */
enum code alone_run(
    struct cli_args *a, struct err *e) MUST_CHECK;

#endif
