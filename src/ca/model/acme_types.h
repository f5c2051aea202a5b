/* acme_types.h -- Accounts and orders of ACME (RFC 8555).  Their rules are in
 * ca/apply/acme.h. */
#ifndef QUORATE_CA_ACME_TYPES_H
#define QUORATE_CA_ACME_TYPES_H

#include "base/buf.h"
#include "base/sha256.h"
#include "ca/model/sizes.h"

#define CA_ACME_ID_LEN 16
#define CA_ACME_WHY_MAX 200

struct ca_acme_account {
	struct span spki;
	uint8_t thumbprint[SHA256_LEN]; /* of the same key: RFC 7638 */
	bool deactivated;
	uint64_t changed_s; /* the time in the nonce of its last key change */
};

/* Of one name of an order, in a byte; 0: pending. */
enum ca_acme_proof {
	CA_PROOF_HTTP = 1, /* valid by that challenge */
	CA_PROOF_DNS = 2,
	CA_PROOF_ALPN = 3,
	CA_PROOF_FAILED =
	    4, /* with one of those: invalid; alone: deactivated */
};

struct ca_acme_order {
	uint8_t account[CA_ACME_ID_LEN];
	uint8_t seed[CA_ACME_ID_LEN];   /* of its challenges' tokens */
	struct span names[CA_LIST_MAX]; /* hosts, *.HOST, addresses as text */
	size_t names_n;
	uint8_t proofs[CA_LIST_MAX];
	uint64_t proven_s[CA_LIST_MAX]; /* level 7: when; else 0 */
	struct span why; /* the last challenge that failed did: its problem, a
			    space, a sentence */
	bool spent;
	uint8_t serial[CA_SERIAL_LEN]; /* on that */
};

enum ca_acme_step { CA_ACME_ACCOUNT = 1, CA_ACME_ORDER = 2, CA_ACME_PROOF = 3 };

/* What an account did, on a node's word. */
struct ca_acme {
	enum ca_acme_step step;
	uint8_t account[CA_ACME_ID_LEN];
	struct span signer; /* the account's key so far; empty: it is new */
	struct ca_acme_account becomes; /* CA_ACME_ACCOUNT */
	uint8_t order[CA_ACME_ID_LEN];  /* the other two */
	uint8_t seed[CA_ACME_ID_LEN];   /* CA_ACME_ORDER */
	struct span names[CA_LIST_MAX];
	size_t names_n;
	uint32_t name, proof; /* CA_ACME_PROOF: of which, from 0 */
	struct span why;
};

#endif
