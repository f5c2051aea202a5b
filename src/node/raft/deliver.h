/* deliver.h -- Gives a certificate to whoever requested it, once its record is
 * in the log or the journal. */
#ifndef QUORATE_NODE_RAFT_DELIVER_H
#define QUORATE_NODE_RAFT_DELIVER_H

#include "node/raft/proposals.h"

/* The certificate is rebuilt from i, as a reader of the log would.  After an
 * error, p is not answered. */
enum code deliver(struct node *n, struct proposal *p, const struct ca_issue *i,
    struct err *e) MUST_CHECK;

#endif
