/* corporate_crls.h -- Brings the corporate CRLs that this node holds into the
 * log, and logs when they revoke the trust domain.  The node loop's. */
#ifndef QUORATE_NODE_ISSUANCE_CORPORATE_CRLS_H
#define QUORATE_NODE_ISSUANCE_CORPORATE_CRLS_H

#include <stdbool.h>
#include <stdint.h>

struct node;

struct corporate_crls {
	uint64_t published;  /* the edition of the held CRLs */
	uint64_t propose_ms; /* monotonic: not before */
	unsigned turn;       /* one that is refused keeps no other waiting */
	bool proposing;
	bool revoked; /* as last logged */
};

void corporate_crls_check(struct node *n);

#endif
