/* shared_issuer.h -- Has the root key sign a shared issuer, whose key one of
 * the nodes' signers makes (ADR 73). */
#ifndef QUORATE_CLI_SHARED_ISSUER_H
#define QUORATE_CLI_SHARED_ISSUER_H

#include "cli/session/session.h"

/* A command that uses the root key replaces it so long before it runs out. */
#define SHARED_ISSUER_EARLY_S (365 * 86400ULL)

/* Signs one with s->root_key, and submits it.  kind: of its key. */
enum code shared_issuer_add(
    struct session *s, uint32_t kind, struct err *e) MUST_CHECK;
/* The same if the active one runs out.  A failure is printed and no error: an
 * alarm says in time that it is due. */
void shared_issuer_follow(struct session *s);

#endif
