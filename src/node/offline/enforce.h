/* enforce.h -- Puts the certificates that an offline node knows to be revoked
 * on the CRLs of its own issuers (ADR 88).  Owned by the node loop. */
#ifndef QUORATE_NODE_OFFLINE_ENFORCE_H
#define QUORATE_NODE_OFFLINE_ENFORCE_H

#include "base/buf.h"

struct node;

struct enforcement {
	bool due;          /* more may be revoked than at the last run */
	uint64_t retry_ms; /* monotonic; after a failure */
	char why[200];     /* the last run failed; or empty */
	/* Signed, and neither on disk nor published.  The signer will not sign
	 * its number again. */
	struct buf unsaved;
};

/* Updates the preview of the merge if that is due, and signs the CRLs that must
 * change. */
void enforce_now(struct node *n);
/* The same if anything is due.  In each turn, before requests are read. */
void enforce_if_due(struct node *n);

#endif
