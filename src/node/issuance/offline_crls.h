/* offline_crls.h -- Has the offline CRLs that this node holds published, and
 * logs them when there is a quorum.  Owned by the node loop. */
#ifndef QUORATE_NODE_ISSUANCE_OFFLINE_CRLS_H
#define QUORATE_NODE_ISSUANCE_OFFLINE_CRLS_H

#include "base/buf.h"

struct node;

struct offline_crl_logging {
	uint64_t published;  /* the edition that the publisher was told of */
	uint64_t propose_ms; /* monotonic; not before then */
	size_t waits;        /* proposals without an answer */
};

void offline_crls_check(struct node *n);

#endif
