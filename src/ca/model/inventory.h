/* inventory.h -- Other CAs' certificates and revocations, as the log carries
 * them (docs/internals/adr/0075-imported-history.md).  Pure.
 *
 * Operators sign the hash of the first batch, and each batch holds the hash of
 * the next.  An item has every fact that a search needs, so no node parses
 * another CA's X.509. */
#ifndef QUORATE_CA_INVENTORY_H
#define QUORATE_CA_INVENTORY_H

#include "base/sha256.h"

#define INVENTORY_BATCH_MAX (256U * 1024) /* bytes */
#define INVENTORY_TEXT_MAX 65535          /* bytes of an item's field */
#define INVENTORY_ID_MAX 2048             /* of serial, issuer and key_id */
#define INVENTORY_SOURCE_MAX 100
#define INVENTORY_NOTE_MAX 400
#define INVENTORY_HOLD 6 /* certificateHold, RFC 5280 §5.3.1 */

enum inventory_kind {
	INVENTORY_CERT = 1,
	INVENTORY_REVOKED = 2, /* one entry of a CRL */
	INVENTORY_CRL = 3,     /* follows its entries */
};

/* What a kind does not use is empty. */
struct inventory_item {
	enum inventory_kind kind;
	struct span serial; /* without leading zero octets */
	struct span issuer; /* RFC 4514 */
	struct span key_id; /* the issuer's; may be empty */
	/* CERT: validity.  CRL: thisUpdate and nextUpdate.  REVOKED: the date,
	 * and for a hold the thisUpdate of its CRL. */
	uint64_t from_s, until_s;
	uint8_t reason;
	struct span scope;   /* of a partitioned CRL, and of its holds */
	struct span subject; /* RFC 4514 */
	struct span names;   /* subject alternative names, a line each */
	struct span notes;   /* NAME=VALUE, a line each */
	struct span der;
	struct span whole; /* the item's own bytes; inventory_take sets it */
};

/* E_INVAL: a field is too long. */
enum code inventory_add(struct buf *items, const struct inventory_item *it,
    struct err *e) MUST_CHECK;
/* Takes one item off the front; it borrows.  False: malformed, or the end. */
bool inventory_take(struct span *items, struct inventory_item *out);
/* A certificate's fingerprint, or the hash of another item's bytes. */
void inventory_id(const struct inventory_item *it, uint8_t out[SHA256_LEN]);
struct span inventory_serial(struct span integer);
/* The value of a note; empty: there is none. */
struct span inventory_note(const struct inventory_item *it, const char *name);
const char *inventory_reason_name(unsigned reason);

struct inventory_batch {
	struct span whole;
	const uint8_t *next; /* the next batch's SHA-256; NULL: the last */
	struct span source;  /* the operator's name for where it is from */
	struct span items;
};
/* Reads the batch with which `in` begins, but not its items. */
bool inventory_batch_read(struct span in, struct inventory_batch *out);

/* What operators sign. */
struct inventory_order {
	uint8_t first[SHA256_LEN];
	uint64_t certs, revoked;
	struct span source, note;
};

/* The batches of some items.  What remains of a chain after any batch equals
 * the chain of the remaining items, so an interrupted import needs no new
 * signature. */
struct inventory_chain {
	struct inventory_order order;
	struct inventory_link {
		struct span items;
		uint8_t next[SHA256_LEN];
	} * links;
	size_t n;
};
/* Borrows items and source.  Free it also after an error. */
enum code inventory_chain_make(struct inventory_chain *c, struct span items,
    struct span source, struct err *e) MUST_CHECK;
/* Replaces the content of out with batch i. */
enum code inventory_chain_batch(const struct inventory_chain *c, size_t i,
    struct buf *out, struct err *e) MUST_CHECK;
void inventory_chain_free(struct inventory_chain *c);

#endif
