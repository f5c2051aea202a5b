/* file_copy.h -- Carries a node's log or journal to another machine as one
 * stream.  The stream has no file names, only a number for each of a few fixed
 * files, so it can neither carry a key nor write anywhere else.  The bytes are
 * in docs/reference/formats.md, "A copy of a node's files". */
#ifndef QUORATE_DATADIR_RECOVERY_FILE_COPY_H
#define QUORATE_DATADIR_RECOVERY_FILE_COPY_H

#include <stdio.h>

#include "base/buf.h"

enum file_copy_set {
	FILE_COPY_LOG = 1,     /* raft/data.mdb, state/data.mdb and head.json */
	FILE_COPY_JOURNAL = 2, /* journal.bin */
	FILE_COPY_CRLS = 4,    /* offline-crls.der */
	FILE_COPY_OFFLINE = FILE_COPY_JOURNAL | FILE_COPY_CRLS
};

/* folder: a data directory's node/.  A file that is missing is left out, and
 * so are blocks of zeroes. */
enum code file_copy_write(FILE *out, const char *folder, enum file_copy_set set,
    struct err *e) MUST_CHECK;
/* Creates the files in folder, which must not have them yet, and reads no
 * further than the stream's end.  Errors: E_CORRUPT, E_IO. */
enum code file_copy_read(FILE *in, const char *folder, enum file_copy_set set,
    struct err *e) MUST_CHECK;

#endif
