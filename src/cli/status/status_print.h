/* status_print.h -- A status for people: the verdict first, then what hurts,
 * then the tables. */
#ifndef QUORATE_CLI_STATUS_PRINT_H
#define QUORATE_CLI_STATUS_PRINT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

/* o: a status with `health`; it gets some more members.  Unless `all`, the only
 * table is that of the nodes. */
void status_print(FILE *f, json_t *o, bool all);

#endif
