/* join_request.h -- Authenticates a join request with its join token. */
#ifndef QUORATE_CLI_JOIN_REQUEST_H
#define QUORATE_CLI_JOIN_REQUEST_H

#include "client/join.h"
#include "json/join_request.h"

/* A request that came from the holder of a token of ours: the text that the MAC
 * covers, read and checked.  E_DENIED: MAC or proof is
 * wrong; E_INVAL. */
enum code join_request_read(struct join_request *r, struct span body,
    const uint8_t mac[SHA256_LEN], const uint8_t secret[JOIN_SECRET_LEN],
    struct err *e) MUST_CHECK;

#endif
