/* blocked_since.h -- Neither a block nor a suspension voids a request, so the
 * log would admit a node whose keys were in a cluster when it was stolen.
 *
 * A node that is asked for after the last of those is wanted, because that is
 * how a cluster returns.  A lift changes nothing here. */
#ifndef QUORATE_CLI_APPROVAL_BLOCKED_SINCE_H
#define QUORATE_CLI_APPROVAL_BLOCKED_SINCE_H

#include "cli/session/session.h"

/* E_CONFLICT if the request admits or restores a node, or delegates a CA, in a
 * cluster that was blocked, or whose node was suspended, after the request was
 * written. */
enum code blocked_since_check(struct session *s, const struct ca_view *v,
    const struct ca_envelope *request, struct err *e) MUST_CHECK;

#endif
