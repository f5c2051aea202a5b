/* status_restore.h -- What `status` says of lost volumes: which nodes could be
 * restored, and what is left of one that was. */
#ifndef QUORATE_CLI_CMD_STATUS_RESTORE_H
#define QUORATE_CLI_CMD_STATUS_RESTORE_H

#include <stdbool.h>
#include <stdio.h>

#include <jansson.h>

/* all: also list the pods of `unrevocable`. */
void status_restore_print(FILE *f, const json_t *status, bool all);

#endif
