/* member_address.h -- quorate member set-address. */
#ifndef QUORATE_CLI_CMD_MEMBER_ADDRESS_H
#define QUORATE_CLI_CMD_MEMBER_ADDRESS_H

#include "cli/cli.h"

cli_run member_set_address;

#endif
