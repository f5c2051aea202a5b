/* founders.h -- What init creates besides the first operator's directory and
 * the first node: further administrators, and a directory for the root key. */
#ifndef QUORATE_DATADIR_FOUNDERS_H
#define QUORATE_DATADIR_FOUNDERS_H

#include <limits.h>

#include "datadir/datadir.h"

/* Starts as {0}.  Indexed like datadir_init.founders. */
struct founders {
	struct {
		char staged[PATH_MAX]; /* empty: none, or it is in place */
		bool placed;
		struct buf spki;
	} each[CA_FOUNDERS_MAX];
};

/* Refuses what no node would accept in Genesis, and directories that are in
 * use.  root_spki: of a pending key; otherwise empty. */
enum code founders_check(const struct datadir_init *p, struct span root_spki,
    struct err *e) MUST_CHECK;
/* Prepares each directory beside its place, with the contents of `like` and a
 * key of its own. */
enum code founders_stage(struct founders *f, const struct datadir_init *p,
    const struct operator_folder *like, struct span root_spki,
    struct err *e) MUST_CHECK;
/* Adds them to g, which then borrows from f and p. */
void founders_enter(const struct founders *f, const struct datadir_init *p,
    struct ca_genesis *g);
/* Moves the directories into place. */
enum code founders_place(
    struct founders *f, const struct datadir_init *p, struct err *e) MUST_CHECK;
/* Removes what is only staged; with `undo`, also what was placed. */
void founders_free(struct founders *f, const struct datadir_init *p, bool undo);

#endif
