/* member_restore.h -- quorate member restore. */
#ifndef QUORATE_CLI_CMD_MEMBER_RESTORE_H
#define QUORATE_CLI_CMD_MEMBER_RESTORE_H

#include "cli/cli.h"

cli_run member_restore;

#endif
