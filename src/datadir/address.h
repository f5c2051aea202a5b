/* address.h -- What a data directory says about addresses: those of node.yaml,
 * and the changed ones in peers.json. */
#ifndef QUORATE_DATADIR_ADDRESS_H
#define QUORATE_DATADIR_ADDRESS_H

#include "datadir/datadir.h"

/* With a node's ID: the Signed bytes of a SetAddress that the log lacks. */
#define DATADIR_ADDRESS "node/address-%llu.bin"

/* The addresses of a configuration after config_check; *out borrows them. */
void datadir_address(const struct config *c, struct ca_address *out);

/* The revision that peers.json has of that node's address; 0: none. */
uint64_t datadir_peer_revision(const char *dir, uint64_t id);

#endif
