/* revoke_idle.h -- Finds a revocation or a lift that would change nothing, so
 * that nobody is asked to sign it. */
#ifndef QUORATE_CLI_REVOKE_IDLE_H
#define QUORATE_CLI_REVOKE_IDLE_H

#include "cli/session/session.h"

/* For the session's first n commands, where they need several signatures.
 * *in_force_at: a log index at which the revocation is already in force; 0 if
 * it is not, or if any node does not confirm that.
 * Errors: E_NOTFOUND if there is no such block to lift, or no such serial. */
enum code revoke_check_idle(struct session *s, size_t n, uint64_t *in_force_at,
    struct err *e) MUST_CHECK;

/* Does a node with a quorum say that this block is not in force?  False for a
 * revocation that blocks nothing. */
bool revoke_is_lifted(struct session *s, const struct ca_revoke *block);

/* Ties the session's first command, a lift, to the present block's index. */
enum code revoke_name_block(struct session *s, struct err *e) MUST_CHECK;

#endif
