/* root_import.h -- quorate root import and withdraw. */
#ifndef QUORATE_CLI_ROOT_IMPORT_H
#define QUORATE_CLI_ROOT_IMPORT_H

#include "cli/cli.h"

cli_run root_import_run, root_withdraw_run;

#endif
