/* disk_adopt.h -- The operations of disk.h for `quorate recover --from`.  The
 * reply is that command's JSON, and {applied, other_applied}. */
#ifndef QUORATE_CLI_DISK_ADOPT_H
#define QUORATE_CLI_DISK_ADOPT_H

#include "cli/recovery/disk.h"

/* {from, yes}: the other log is in a directory. */
enum code disk_adopt(
    const char *dir, struct disk_call *c, struct err *e) MUST_CHECK;
/* {yes}: it is in c->in, as file_copy_write made it. */
enum code disk_adopt_copy(
    const char *dir, struct disk_call *c, struct err *e) MUST_CHECK;

#endif
