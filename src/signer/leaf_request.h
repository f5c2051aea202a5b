/* leaf_request.h -- The bytes of a request for a leaf: struct msg_leaf and its
 * names.  A packet holds up to CA_PROOF_LEAVES of them, for one issuer. */
#ifndef QUORATE_SIGNER_LEAF_REQUEST_H
#define QUORATE_SIGNER_LEAF_REQUEST_H

#include "signer/internal.h"

struct leaf_packet {
	size_t len;
	uint8_t bytes[MSG_MAX];
};

/* Appends a request.  E_INVAL: it is too long, for any packet or for the rest
 * of this one, which is then unchanged. */
enum code leaf_request_write(struct leaf_packet *out, uint64_t id,
    const struct ca_issue *i, struct err *e) MUST_CHECK;
/* Reads the next request; i borrows from r.  False: it is malformed. */
bool leaf_request_read(
    struct reader *r, uint64_t *id, struct ca_issue *i) MUST_CHECK;

#endif
