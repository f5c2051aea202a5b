/* share.h -- The shared issuer, which signs long-lived certificates, and the
 * copies of its key (ADR 73).  Part of types.h, which defines the lengths. */
#ifndef QUORATE_CA_SHARE_H
#define QUORATE_CA_SHARE_H

#include "base/buf.h"
#include "ca/model/sizes.h"

#define CA_LONG_LIFE_MAX_S (398 * 86400ULL)
#define CA_LONG_LIFE_DEFAULT_S (90 * 86400ULL)
#define CA_SHARED_LIFE_S (5 * 365 * 86400ULL) /* of the issuer */
#define CA_NODE_SHARED UINT64_MAX     /* its `node`; real ids have 32 bits */
#define CA_SHARED_NAME "nodes.shared" /* no cluster's name has a dot */
/* With a key kind, in a request for next keys: one for a shared issuer. */
#define CA_KEY_SHARED (1U << 31)
#define CA_KEY_IN_HSM (1U << 30) /* with CA_KEY_SHARED, from level 8 on */
#define CA_CRL_SERIES_MAX ((size_t)192 * 1024) /* bytes, with RSA-4096 */
#define CA_SEALED_LEN 80                 /* a sealed box around 32 bytes */
#define CA_BOX_KEY_LEN 32                /* X25519 */
#define CA_WRAP_LEN (8 + CA_BOX_KEY_LEN) /* a node's id and wrapping key */

/* The key of a shared issuer, which the signer of `from` encrypted for the
 * signer of `to`.  With from == to, that signer states that it has the key. */
struct ca_share {
	uint8_t issuer[20]; /* CA_KEY_ID_LEN */
	uint64_t from, to;
	uint8_t sealed[CA_SEALED_LEN];
	uint8_t sig[64]; /* by the log key of `from`, over ca_share_text */
};

/* Level 8: who may have the key of one shared issuer (ca/apply/custody.h). */
struct ca_custody {
	uint8_t issuer[20];
	struct span clusters[CA_LIST_MAX]; /* whose nodes hold it; none: all */
	size_t clusters_n;
	bool hsm; /* the shared secret only names a key in the holders' HSM */
	/* Nodes up to this id are older than the key, so their disks may have
	 * leaked.  They get it only through a wrapping key. */
	uint64_t last_node;
	struct span wraps;    /* CA_WRAP_LEN bytes each */
	struct span recovery; /* the recovery key's public half; may be empty */
	uint64_t first;       /* the first holder, also after a loss; or 0 */
	struct span sealed;   /* its copy */
	uint64_t roots; /* only in the row: how many roots there had been */
	struct span root_sig; /* only in the command: over ca_custody_input */
};

/* Level 8: a signer's new wrapping key, with its offer of a shared key. */
struct ca_wrapping {
	uint8_t key[CA_BOX_KEY_LEN];
	uint8_t sealed[CA_SEALED_LEN]; /* the offered key's secret, for `key` */
	/* The private half, for the log key.  It must stay on the node's disk.
	 */
	uint8_t kept[CA_SEALED_LEN];
};

#endif
