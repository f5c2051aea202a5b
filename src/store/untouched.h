/* untouched.h -- Reads an LMDB environment of a stopped node without writing to
 * its directory, not even to LMDB's lock file.  The caller keeps writers away.
 * Rows are as they lie on the disk: no checksum is checked. */
#ifndef QUORATE_STORE_UNTOUCHED_H
#define QUORATE_STORE_UNTOUCHED_H

#include "base/buf.h"

struct untouched;

/* Checks every page first.  E_NOTFOUND, E_CORRUPT, E_DENIED, E_IO. */
enum code untouched_open(
    struct untouched **out, const char *dir, struct err *e) MUST_CHECK;
void untouched_close(struct untouched *u); /* NULL is fine */

/* Spans borrow until untouched_close. */
typedef enum code untouched_fn(
    void *arg, struct span key, struct span val, struct err *e);
/* A row of the table "meta".  E_NOTFOUND. */
enum code untouched_meta(struct untouched *u, const char *name,
    struct span *val, struct err *e) MUST_CHECK;
/* Calls fn for each row of the table "rows" from that key on, or for all if it
 * is empty.  fn returns E_NOTFOUND to stop early, which is no error. */
enum code untouched_each(struct untouched *u, struct span from,
    untouched_fn *fn, void *arg, struct err *e) MUST_CHECK;

#endif
