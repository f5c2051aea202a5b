/* issuer_suspend.h -- quorate issuer suspend. */
#ifndef QUORATE_CLI_CMD_ISSUER_SUSPEND_H
#define QUORATE_CLI_CMD_ISSUER_SUSPEND_H

#include "cli/cli.h"

cli_run issuer_suspend_run;

#endif
