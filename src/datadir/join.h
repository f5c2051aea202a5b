/* join.h -- A join request for a member that never joined. */
#ifndef QUORATE_DATADIR_JOIN_H
#define QUORATE_DATADIR_JOIN_H

#include "datadir/datadir.h"

/* Fills p->join_request if it is empty, as on the first node or a restored one.
 * It has no join token, so it serves only to ask for an API certificate. */
enum code datadir_member_request(
    struct datadir *p, const struct ca_node *self, struct err *e) MUST_CHECK;

#endif
