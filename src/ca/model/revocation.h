/* What operators and clients can revoke, and why.  Spans borrow, as in types.h.
 */
#ifndef QUORATE_CA_REVOCATION_H
#define QUORATE_CA_REVOCATION_H

#include "base/buf.h"
#include "base/sha256.h"
#include "ca/model/sizes.h"

/* RFC 5280 §5.3.1, those that a revocation for good may have. */
enum ca_reason {
	CA_REASON_UNSPECIFIED = 0,
	CA_REASON_KEY_COMPROMISE = 1,
	CA_REASON_CA_COMPROMISE = 2,
	CA_REASON_AFFILIATION_CHANGED = 3,
	CA_REASON_SUPERSEDED = 4,
	CA_REASON_CESSATION = 5,
	CA_REASON_PRIVILEGE_WITHDRAWN = 9,
};
/* RFC 5280's own name of it. */
const char *ca_reason_name(enum ca_reason r);

/* Certificates, but for nodes' own, by what the log has of them.  What is
 * empty, or 0, takes any, so test_selection.c checks each copy of a field. */
struct ca_select {
	struct span ns; /* the workload's namespace */
	struct span cluster;
	struct span profile;                         /* of a door */
	uint64_t since_ms;                           /* logged then or later */
	uint8_t issuers[CA_LIST_MAX][CA_KEY_ID_LEN]; /* a node has several */
	size_t issuers_n;
};

enum ca_revoke_by {
	CA_REVOKE_SERIAL = 1,   /* and what was renewed from it */
	CA_REVOKE_IDENTITY = 2, /* all that live, and no new ones: a block */
	CA_REVOKE_POD = 3,      /* the same by the pod's UID */
	CA_REVOKE_MANY = 4, /* all that live of a selection; no block: each may
			       have a new one */
	CA_REVOKE_MACHINE = 5, /* level 7: as a pod, by CLUSTER/MACHINE */
	/* Level 7 (ca/model/scopes.h): these block, and revoke nothing. */
	CA_REVOKE_NAMESPACE = 6,
	CA_REVOKE_CLUSTER = 7,
};

#define CA_COMMENT_MAX 200 /* bytes */

struct ca_revoke {
	enum ca_revoke_by by;
	uint8_t serial[CA_SERIAL_LEN]; /* CA_REVOKE_SERIAL */
	struct span what;              /* SPIFFE ID, pod UID or machine */
	enum ca_reason reason;
	struct ca_select many; /* CA_REVOKE_MANY: not all of it is empty */
	struct span comment;   /* level 7: for the audit trail; may be empty */
	uint64_t block_index;  /* level 8, in a lift: that of its ca_block */
	/* Level 9, in a lift: nodes without a quorum keep the deny rule until
	 * then, for certificates that only another node may know. */
	uint64_t keep_rule_s;
	struct span block_ids; /* level 9, in a lift: see ca/model/blocks.h */
};

/* Who got a certificate at a door has it revoked there.  That is a node's word,
 * and no operator's: it touches no other certificate. */
struct ca_withdraw {
	uint8_t serial[CA_SERIAL_LEN];
	enum ca_reason reason;
	/* As its record has them. */
	uint32_t door;
	struct span profile_name, requester;
};

/* Level 7: a client revokes its Vault token.  That is a node's word too. */
struct ca_logout {
	uint8_t token[SHA256_LEN]; /* the hash of its claims */
	uint64_t expires_s;
	struct span profile_name, requester;
};

#endif
