/* keys_answer.h -- The keys that a node offers for its issuers, from GET
 * /v1/issuer-keys.  It takes any JSON, and verifies nothing. */
#ifndef QUORATE_CLI_ANSWERS_KEYS_ANSWER_H
#define QUORATE_CLI_ANSWERS_KEYS_ANSWER_H

#include <jansson.h>

#include "base/buf.h"
#include "ca/model/types.h"

/* Does the node say that it is still generating them? */
bool keys_answer_is_pending(const json_t *answer);
/* Appends the node's signature to sig, for issuer_keys_check_member().
 * Errors: E_INVAL, as json_issuer_keys_take(). */
enum code keys_answer_read(const json_t *answer, struct ca_issuer_keys *out,
    struct buf *sig, struct err *e) MUST_CHECK;

#endif
