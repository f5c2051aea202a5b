/* share.h -- The shared issuer, which signs long-lived certificates, and the
 * copies of its key (ADR 73).  Part of types.h, which defines the lengths. */
#ifndef QUORATE_CA_SHARE_H
#define QUORATE_CA_SHARE_H

#include <stdint.h>

#define CA_LONG_LIFE_MAX_S (398 * 86400ULL)
#define CA_LONG_LIFE_DEFAULT_S (90 * 86400ULL)
#define CA_SHARED_LIFE_S (5 * 365 * 86400ULL) /* of the issuer */
#define CA_NODE_SHARED UINT64_MAX     /* its `node`; real ids have 32 bits */
#define CA_SHARED_NAME "nodes.shared" /* no cluster's name has a dot */
/* With a key kind, in a request for next keys: one for a shared issuer. */
#define CA_KEY_SHARED (1U << 31)
#define CA_SEALED_LEN 80 /* a sealed box around 32 bytes */

/* The key of a shared issuer, which the signer of `from` encrypted for the
 * signer of `to`.  With from == to, that signer states that it has the key. */
struct ca_share {
	uint8_t issuer[20]; /* CA_KEY_ID_LEN */
	uint64_t from, to;
	uint8_t sealed[CA_SEALED_LEN];
	uint8_t sig[64]; /* by the log key of `from`, over ca_share_text */
};

#endif
