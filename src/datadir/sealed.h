/* sealed.h -- Keeps all private keys of a data directory under the seal key
 * that node.yaml names (ADR 96).
 *
 * mesh.key and api.key are encrypted only with seal_key.file, because releases
 * before 1.2 cannot read them so. */
#ifndef QUORATE_DATADIR_SEALED_H
#define QUORATE_DATADIR_SEALED_H

#include "datadir/datadir.h"

/* Brings dir into the state that c asks for, from any state that a crash can
 * leave.  It writes nothing if it is in that state. */
enum code sealed_update(const char *dir, const struct config *c,
    struct datadir_seal *out, struct err *e) MUST_CHECK;
/* The same in a child process, so that the caller never holds the seal key or
 * the seed.  Call it before any thread exists. */
enum code sealed_update_apart(const char *dir, const struct config *c,
    struct datadir_seal *out, struct err *e) MUST_CHECK;

/* Writes a key file of a new node, whose signer's folder exists. */
enum code sealed_put(const char *dir, const char *name, struct span key,
    struct err *e) MUST_CHECK;
/* Appends a key file of either form to out, which the caller wipes.  It reads
 * the seal key only if the file needs it and *seal is not known yet. */
enum code sealed_get(struct datadir_seal *seal, const char *dir,
    const char *name, struct buf *out, struct err *e) MUST_CHECK;
/* Fails if dir has an external seal key that is missing or wrong. */
enum code sealed_check(const char *dir, struct err *e) MUST_CHECK;

#endif
