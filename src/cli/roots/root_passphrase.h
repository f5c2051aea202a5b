/* root_passphrase.h -- quorate root change-passphrase, which encrypts root.key
 * anew.  It asks no node. */
#ifndef QUORATE_CLI_ROOT_PASSPHRASE_H
#define QUORATE_CLI_ROOT_PASSPHRASE_H

#include "cli/cli.h"

#define NEW_PASSPHRASE_FILE "--new-passphrase-file"

cli_run root_passphrase_run;

#endif
