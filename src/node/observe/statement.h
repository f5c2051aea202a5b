/* statement.h -- This node's answer to one question about a revocation, for
 * each issuer: does the CRL that this node has list everything of that issuer
 * that the revocation covers (ADR 104)?
 *
 * For its own issuers a node includes its journal.  For another node's it has
 * only the log, in which a CRL that was frozen after the revocation is that
 * node's own answer. */
#ifndef QUORATE_NODE_OBSERVE_STATEMENT_H
#define QUORATE_NODE_OBSERVE_STATEMENT_H

#include "base/buf.h"

struct front_question;
struct json_t;

/* The callback of struct front_ops; any thread. */
enum code statement_answer(void *ctx, const struct front_question *q,
    struct json_t *out, struct err *e);

#endif
