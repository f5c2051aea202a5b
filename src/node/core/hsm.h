/* hsm.h -- What the node knows of the HSM that has its issuer keys (ADR 93).
 * Owned by the node loop. */
#ifndef QUORATE_NODE_CORE_HSM_H
#define QUORATE_NODE_CORE_HSM_H

#include <stdbool.h>
#include <stdint.h>

struct node;

struct hsm {
	char why[200]; /* it does not sign; empty: it does, or none is used */
	uint64_t since_ms; /* when it stopped; monotonic */
	bool failed;       /* and it is not just being opened after a start */
	bool missed; /* CRLs may be unsigned; whoever signs them clears it */
};

bool hsm_is_used(const struct node *n);
/* Asks the signer, behind the leaves that it has.  False: n->hsm.why is set. */
bool hsm_check(struct node *n);
/* Should a request wait for the HSM, instead of being refused at once? */
bool hsm_is_awaited(const struct node *n);

#endif
