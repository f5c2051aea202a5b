/* import_strays.h -- Decides which files of a directory `cert import` may leave
 * out. */
#ifndef QUORATE_CLI_IMPORT_STRAYS_H
#define QUORATE_CLI_IMPORT_STRAYS_H

#include <fts.h>
#include <stdbool.h>

/* Whether a file manager, an editor or a file system left it there. */
bool import_is_stray(const FTSENT *f);
/* Whether its name or its first 16 KiB suggest a certificate or a CRL.  Other
 * files, such as a CA's index, need not be readable. */
bool import_must_read(const FTSENT *f);

#endif
