/* heir.h -- The data directory of a node that `member restore` makes.  It joins
 * as any other, but does not start before it has the lost node's issuer keys
 * (ADR 108). */
#ifndef QUORATE_DATADIR_HEIR_H
#define QUORATE_DATADIR_HEIR_H

#include "ca/model/restorable.h"
#include "datadir/datadir.h"

/* For a staged directory whose keys are made.  E_INVAL: c has no external seal
 * key. */
enum code heir_mark(const char *dir, const struct config *c,
    struct key_source *out, struct err *e) MUST_CHECK;
/* False only if it is known not to wait. */
bool heir_awaits_keys(const char *dir);
/* boxed: the copy, encrypted for p's peer key.  The calling process has held
 * the seal key afterwards. */
enum code heir_inherit(const struct datadir *p, const char *dir,
    struct span boxed, struct err *e) MUST_CHECK;

/* Of the content of a seal key's file.  E_CORRUPT: it is no such key. */
enum code heir_seal_key_id(
    uint8_t out[SEAL_KEY_ID_LEN], struct span file, struct err *e) MUST_CHECK;

#endif
