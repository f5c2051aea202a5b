/* rejoin.h -- `quorate recover --rejoin`: a new node replaces a removed one, in
 * the same volume or data directory. */
#ifndef QUORATE_CLI_RECOVERY_REJOIN_H
#define QUORATE_CLI_RECOVERY_REJOIN_H

#include "cli/cli.h"

cli_run rejoin_run;

#endif
