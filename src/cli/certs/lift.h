/* lift.h -- Lifts a block in a trust domain with an offline window (ADR 105).
 * Such a lift names the blocks that it ends, and goes to every node. */
#ifndef QUORATE_CLI_LIFT_H
#define QUORATE_CLI_LIFT_H

#include "cli/session/session.h"

/* Ties the session's first command, a lift, to the blocks that its node knows.
 * It borrows from `keep` afterwards.  Call deliver_begin first.
 * Errors: E_NOTFOUND if there is no quorum and no such block. */
enum code lift_prepare(
    struct session *s, struct buf *keep, struct err *e) MUST_CHECK;

/* ---- lift_report.c ---- */

/* Before anyone signs it: has the lift keep the deny rule for the certificates
 * that any node knows to need it, and warns of that.  The node that writes the
 * rule may not know them. */
void lift_protect(struct session *s, struct ca_admin *lift);
/* Adds to a refusal for want of a block which other node has one. */
enum code lift_point_elsewhere(
    struct session *s, const struct ca_admin *lift, struct err *e);

/* After a lift was sent: has every node applied it from the log?  Then there is
 * nothing to say about nodes, and s->change->reach.delivery becomes NULL. */
bool lift_is_everywhere(struct session *s);
/* Otherwise this removes the deny rule in each --kube-context, and says what is
 * true now.  index: 0 if it is not logged.  json: the command's own fields,
 * which it takes. */
enum code lift_finish(struct cli_args *a, struct session *s,
    const struct ca_admin *lift, uint64_t index, json_t *json,
    struct err *e) MUST_CHECK;

#endif
