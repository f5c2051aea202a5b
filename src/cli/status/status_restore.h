/* status_restore.h -- What `status` says of lost volumes: which nodes could be
 * restored, and what is left of one that was. */
#ifndef QUORATE_CLI_CMD_STATUS_RESTORE_H
#define QUORATE_CLI_CMD_STATUS_RESTORE_H

#include <stdio.h>

#include "cli/answers/node_status.h"

/* all: also list the pods of `unrevocable`. */
void status_restore_print(FILE *f, const struct node_status *st, bool all);

#endif
