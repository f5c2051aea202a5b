/* removed.h -- The data directory of a node that was removed.  It moves to
 * DIR.removed in one rename, and a new node takes its place. */
#ifndef QUORATE_DATADIR_RECOVERY_REMOVED_H
#define QUORATE_DATADIR_RECOVERY_REMOVED_H

#include <limits.h>

#include <jansson.h>

#include "base/buf.h"

/* dir must not end with a slash, here and below. */
enum code removed_path(
    char out[PATH_MAX], const char *dir, struct err *e) MUST_CHECK;

/* Describes the node in dir, or else the one that was set aside; {} if there is
 * neither.  The caller drops *facts, also after an error.
 *   node, genesis  its ID, and the SHA-256 of its log's first entry
 *   aside, runs    it is in DIR.removed; a process holds it
 *   journal_bytes  for removed_set_aside
 *   has_removed    the nodes that its own log removes
 *   tree_size, root  of the entries that it has applied
 *   unreadable     why those three are not known */
enum code removed_describe(
    const char *dir, json_t **facts, struct err *e) MUST_CHECK;

/* An earlier DIR.removed becomes DIR.removed.N.  E_CONFLICT: the node runs, or
 * its journal no longer has that size. */
enum code removed_set_aside(
    const char *dir, uint64_t journal_bytes, struct err *e) MUST_CHECK;

#endif
