/* outbox.h -- Takes what this node did without a quorum to the log, in order
 * (ADR 88): first the journal's records, then the offline CRLs that it holds.
 * Only then does it sign a CRL through the log, because that states that the
 * log has everything, and can end the window that the log checks these against.
 * Owned by the node loop. */
#ifndef QUORATE_NODE_ISSUANCE_OUTBOX_H
#define QUORATE_NODE_ISSUANCE_OUTBOX_H

#include "base/buf.h"

struct node;

struct outbox {
	uint64_t propose_ms; /* monotonic; no CRL is proposed before then */
	size_t waits;        /* proposals of CRLs without an answer */
	/* Editions of the held CRLs: the last of which the log would take none,
	 * and the last for which a second attempt has confirmed that. */
	uint64_t denied, refused;
	bool statement_due; /* CRLs that were frozen meanwhile are unsigned */
};

/* Each turn of the loop. */
void outbox_run(struct node *n);
/* May this node sign a completeness statement?  Held CRLs that the log refuses
 * do not count. */
bool outbox_is_empty(const struct node *n);
/* Does the log refuse the CRLs that this node still holds? */
bool outbox_is_refused(const struct node *n);

#endif
