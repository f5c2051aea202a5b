/* log_skip.h -- quorate log skip: the way back from a poison entry. */
#ifndef QUORATE_CLI_LOG_SKIP_H
#define QUORATE_CLI_LOG_SKIP_H

#include "cli/cli.h"

cli_run log_skip_run;

#endif
