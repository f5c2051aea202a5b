/* stage.h -- Creates a directory, or sets one aside, as a whole or not at all.
 *
 * The files are prepared in DIR.new-XXXXXX, which is renamed to DIR.  Where DIR
 * cannot be renamed, as a mount point, they are prepared inside it and moved up
 * one by one.  One rename then commits the change, and stage_settle finishes it
 * after a crash. */
#ifndef QUORATE_DATADIR_STAGE_H
#define QUORATE_DATADIR_STAGE_H

#include <limits.h>
#include <stdbool.h>

#include "base/err.h"

#define STAGE_INSIDE ".quorate."
#define STAGE_REMOVED "removed"

/* DIR.SUFFIX, or DIR/.quorate.SUFFIX if dir cannot be renamed. */
enum code stage_name(char out[PATH_MAX], const char *dir, const char *suffix,
    struct err *e) MUST_CHECK;
/* False for the storage system's own directories, such as lost+found, and for
 * what stage_name puts inside a directory. */
bool stage_is_content(const char *name);
/* Call it before reading a directory that may have been staged. */
enum code stage_settle(const char *dir, struct err *e) MUST_CHECK;
/* staged, which stage_name named, becomes dir.  E_EXISTS unless dir is free. */
enum code stage_place(
    const char *staged, const char *dir, struct err *e) MUST_CHECK;
/* The reverse, to the name with STAGE_REMOVED, which must not exist. */
enum code stage_set_aside(const char *dir, struct err *e) MUST_CHECK;
/* Removes dir's content, and dir itself if that can be done. */
void stage_undo(const char *dir);

/* A new stage for path (its name in tmp) with a directory sub in it. */
enum code datadir_stage_begin(char tmp[PATH_MAX], const char *path,
    const char *sub, struct err *e) MUST_CHECK;
/* stage_place, which is undone if it fails halfway.  Success empties tmp. */
enum code datadir_stage_end(
    char tmp[PATH_MAX], const char *path, struct err *e) MUST_CHECK;
/* E_EXISTS unless path is missing or a directory without content. */
enum code datadir_must_be_free(const char *path, struct err *e) MUST_CHECK;

#endif
