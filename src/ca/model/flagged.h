/* flagged.h -- An action that bypassed or weakened the rule of several
 * signatures, while it waits for acknowledgment (ca/apply/oversight.h). */
#ifndef QUORATE_CA_FLAGGED_H
#define QUORATE_CA_FLAGGED_H

#include "base/buf.h"
#include "base/sha256.h"

enum ca_flagged_kind {
	CA_FLAGGED_APPOINTMENT = 1, /* the root key alone set an operator */
	CA_FLAGGED_LOWERING = 2,    /* of a signature count */
	CA_FLAGGED_SKIP = 3,        /* the root key skipped an entry */
};

/* One of ca_flagged.admins is the SHA-256 of a key, and a byte of these. */
enum {
	CA_FLAGGED_SIGNED = 1,
	CA_FLAGGED_ACKNOWLEDGED = 2,
};
#define CA_FLAGGED_ADMIN_LEN (SHA256_LEN + 1)

struct ca_flagged {
	uint64_t index; /* of its entry */
	enum ca_flagged_kind kind;
	/* The log's time then, or when one of `admins` last lost that role. */
	uint64_t since_ms;
	struct span admins; /* everybody who had the role admin before it */
};

#endif
