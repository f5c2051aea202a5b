/* root_renew.h -- quorate root renew. */
#ifndef QUORATE_CLI_ROOT_RENEW_H
#define QUORATE_CLI_ROOT_RENEW_H

#include "cli/cli.h"

cli_run root_renew_run;

#endif
