/* journal_copy.h -- Reads the journal of a node that cannot merge it itself. */
#ifndef QUORATE_DATADIR_RECOVERY_JOURNAL_COPY_H
#define QUORATE_DATADIR_RECOVERY_JOURNAL_COPY_H

#include "ca/ca.h"

/* entry: CA_ISSUE or CA_ADMIN; raw: its bytes.  Anything but E_OK ends the
 * walk. */
typedef enum code journal_copy_fn(
    void *arg, const struct ca_entry *entry, struct span raw, struct err *e);

/* Calls fn for each readable record, oldest first, and changes no file.  path:
 * a data directory, or its journal file.  *damaged: records are missing.
 * Errors: E_NOTFOUND (no file, or no record), E_INVAL (it is no regular file),
 * E_IO, E_NOMEM, and fn's. */
enum code journal_copy_walk(const char *path, journal_copy_fn *fn, void *arg,
    bool *damaged, struct err *e) MUST_CHECK;

#endif
