/* fs.h -- whole files, read with a bound and replaced atomically. */
#ifndef QUORATE_BASE_FS_H
#define QUORATE_BASE_FS_H

#include <sys/types.h>

#include "base/buf.h"

/* In all of these E_NOTFOUND means that the path is known not to exist.  A link
 * that leads nowhere, as into a volume that is not mounted, is E_IO. */

/* The error for errno, after a call on path failed: "DOING PATH: CAUSE". */
enum code fs_error(struct err *e, const char *doing, const char *path);
/* E_OK, E_NOTFOUND (e is then untouched), or why it is unknown. */
enum code fs_find(const char *path, struct err *e) MUST_CHECK;
/* False also if it is unknown: for callers that then use the path, and so get
 * the error.  Keeps errno. */
bool fs_is_absent(const char *path);

struct fs_entry {
	const char *path, *name;
};
typedef enum code fs_visit(void *arg, struct fs_entry f, struct err *e);
/* Visits all but "." and "..", until a visit fails.  A directory that does not
 * exist is empty; one that cannot be read to its end is an error. */
enum code fs_list(
    const char *dir, fs_visit *visit, void *arg, struct err *e) MUST_CHECK;
/* Rename durably. */
enum code fs_move(const char *from, const char *to, struct err *e) MUST_CHECK;

/* Append a file's bytes to out.  E_NOTFOUND, E_IO; E_INVAL past max bytes. */
enum code fs_read(
    const char *path, size_t max, struct buf *out, struct err *e) MUST_CHECK;
/* Replace path durably: temporary file, fsync, rename, fsync of the folder. */
enum code fs_write(
    const char *path, struct span data, mode_t mode, struct err *e) MUST_CHECK;
/* Like fs_write, but E_EXISTS if path is there already. */
enum code fs_create(
    const char *path, struct span data, mode_t mode, struct err *e) MUST_CHECK;
/* The names in path's folder are durable: after a rename. */
enum code fs_sync_parent(const char *path, struct err *e) MUST_CHECK;
/* Make a folder and its parents; no error if it is there. */
enum code fs_mkdirs(const char *path, mode_t mode, struct err *e) MUST_CHECK;
/* a/b into out; E_INVAL if it does not fit. */
enum code fs_join(char *out, size_t size, const char *dir, const char *name,
    struct err *e) MUST_CHECK;

/* Remove what processes left there that ended in fs_write or fs_create, as far
 * as that can be done.  Nobody else writes there now. */
void fs_sweep(const char *dir);

/* Gives a closed standard stream a descriptor that fails as a closed one does,
 * so that no socket or file takes its number.  Call it first in a program. */
void fs_reserve_stdio(void);

#endif
