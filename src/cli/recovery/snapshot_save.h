/* snapshot_save.h -- Downloads the log and the state into a snapshot file. */
#ifndef QUORATE_CLI_SNAPSHOT_SAVE_H
#define QUORATE_CLI_SNAPSHOT_SAVE_H

#include "cli/session/session.h"

/* Until it is whole, the file has this and six more characters after its name.
 */
#define SNAPSHOT_PARTIAL ".new-"

/* The file appears once it is durable and matches *saved, a tree head that a
 * majority signed for this call.  Any operator may do that.  The nodes do not
 * count it as a backup.  E_EXISTS: there is such a file. */
enum code snapshot_save(const struct cli_args *a, struct session *s,
    const char *path, struct ca_head *saved, struct err *e) MUST_CHECK;

#endif
