/* heir.h -- A node that `member restore` made asks the others for the lost
 * node's keys.  It does so before it is confined, because it writes them into
 * the signer's folder. */
#ifndef QUORATE_NODE_HEIR_H
#define QUORATE_NODE_HEIR_H

#include "datadir/datadir.h"

/* Asks each server once.  E_OK: dir has the keys.  Any error says what the node
 * waits for. */
enum code heir_ask(
    const struct datadir *p, const char *dir, struct err *e) MUST_CHECK;

#endif
