/* restore.h -- a trust domain's log in a file, all nodes lost: a new node takes
 * it up, and is its only member. */
#ifndef QUORATE_DATADIR_RESTORE_H
#define QUORATE_DATADIR_RESTORE_H

#include <jansson.h>

#include "ca/ca.h"
#include "config/config.h"

struct restore;

/* The node is built in a stage beside its data directory, dir, which appears
 * only when all is done.  The stages have fixed names, so that the next run
 * replaces what an interrupted one left. */
enum restore_stage {
	RESTORE_NEW,    /* of the running command */
	RESTORE_PENDING /* it waits for the signatures of administrators */
};

/* Makes the node's keys in RESTORE_NEW. */
enum code restore_begin(struct restore **out, const char *dir,
    const struct config *c, const uint8_t root_sha256[SHA256_LEN],
    struct err *e) MUST_CHECK;
/* Removes the stage unless restore_check succeeded.  NULL is fine. */
void restore_end(struct restore *r);
/* Each row of records, from the first on. */
enum code restore_record(struct restore *r, uint64_t index, struct span row,
    struct err *e) MUST_CHECK;
/* Then the state (ca_state_write). */
enum code restore_state(
    struct restore *r, struct span rows, struct err *e) MUST_CHECK;
/* After the last: is it the log that a majority of its voters signed?  *facts:
 * as offline_describe, and "request", the node's join request in base64.  The
 * caller drops it, also after an error. */
enum code restore_check(struct restore *r, const struct ca_signed_head *head,
    json_t **facts, struct err *e) MUST_CHECK;

/* RESTORE_NEW replaces RESTORE_PENDING. */
enum code restore_keep(const char *dir, struct err *e) MUST_CHECK;
/* The facts of RESTORE_PENDING, which must be for c's cluster and address. */
enum code restore_resume(const char *dir, const struct config *c,
    json_t **facts, struct err *e) MUST_CHECK;
void restore_discard(const char *dir, enum restore_stage which);
/* Logs the entries that register the node and remove all others (as
 * offline_orders), and moves the stage to dir. */
enum code restore_take(const char *dir, enum restore_stage which,
    const json_t *entries, struct err *e) MUST_CHECK;

#endif
