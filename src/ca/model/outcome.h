/* outcome.h -- What applying a log entry results in. */
#ifndef QUORATE_CA_OUTCOME_H
#define QUORATE_CA_OUTCOME_H

#include "base/buf.h"

/* In the Merkle leaf: never renumber. */
enum ca_outcome {
	CA_OK = 0,
	CA_REPEATED = 1, /* the same record again: success, no new row */
	CA_BAD_FORMAT = 2,
	CA_NOT_FIRST = 3, /* Genesis not at the start, or before it */
	CA_BAD_SIGNATURE = 4,
	CA_NOT_OPERATOR = 5,
	CA_EXPIRED = 6,
	CA_REPLAYED = 7, /* nonce seen */
	CA_WRONG_DOMAIN = 8,
	CA_CONFLICT = 9, /* state does not allow it */
	CA_NOT_FOUND = 10,
	CA_SERIAL_USED = 11,
	CA_ISSUER_NOT_ACTIVE = 12,
	CA_POLICY_CHANGED = 13,
	CA_NOT_ALLOWED = 14,
	CA_BLOCKED = 15,
	CA_PARENT_REVOKED = 16,
	CA_QUOTA = 17,
	CA_NODE_ID_USED = 18,
	/* 19 was a checkpoint that did not match */
	CA_STALE = 20,   /* trust has changed since it was signed */
	CA_SKIPPED = 21, /* not looked at: the root key says so (ca_skip) */
};
#define CA_OUTCOMES (CA_SKIPPED + 1)

struct ca_result {
	uint64_t index;
	enum ca_outcome outcome;
	enum code code; /* what the edge answers; E_OK for OK and REPEATED */
	char why[200];  /* for people; empty when OK */
	/* Where the last clause of `why` begins, if that offers --force. */
	size_t offer_at;
	/* Living certificates: those that this entry revoked, and those that it
	 * named and that were revoked before. */
	uint64_t revoked, revoked_before;
	uint64_t issuers;  /* of those it revoked */
	bool revoking;     /* more are, with the next CRLs */
	bool view_changed; /* an administrative row changed: reload views */
	bool head;         /* voters sign the head of this leaf */
	/* With E_UNSUPPORTED: the entry begins this feature level, which the
	 * build does not support.  No row has changed. */
	uint32_t unknown_level;
};

#endif
