/* pending.h -- An operator directory that has a CA key and waits for its
 * certificate, between `init --csr` and `init --chain`.
 *
 * Its root.key, which may be in a directory of its own, is written once and
 * never moved, so no interruption loses it.  Whatever else the directory holds
 * while the marker exists, except the options of the first step, is left over
 * from an interrupted second step, and is replaced. */
#ifndef QUORATE_DATADIR_PENDING_H
#define QUORATE_DATADIR_PENDING_H

#include "datadir/datadir.h"

#define DATADIR_PENDING "init-pending" /* the marker */

/* It has the marker, or nothing but root.key and DATADIR_INIT_OPTIONS. */
bool pending_is(const char *admin_dir);
/* Removes the marker of a second step that did everything else.
 * data_dir: NULL for a first node that is elsewhere. */
void pending_settle(const char *admin_dir, const char *data_dir);

/* For init.c: moves the files of a staged operator directory in, founding.json
 * last.  The marker stays. */
enum code pending_fill(
    const char *staged, const char *admin_dir, struct err *e) MUST_CHECK;
/* For init.c: writes the marker. */
enum code pending_mark(const char *dir, struct err *e) MUST_CHECK;

#endif
