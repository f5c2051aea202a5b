/* standing.h -- The suspensions, which no replay of trust has.  With them, the
 * command line gives a node the same standing as the nodes do. */
#ifndef QUORATE_CLI_SESSION_STANDING_H
#define QUORATE_CLI_SESSION_STANDING_H

#include "cli/session/session.h"

/* Asks the session's node again; the answer is in s->suspended.  The session
 * must have read trust. */
enum code standing_ask(struct session *s, struct err *e) MUST_CHECK;
/* Takes them from that status instead. */
void standing_take(struct session *s, const struct node_status *st);

/* That view of the session, with the suspensions that it knows.  The result
 * lasts as long as v, or until the next call. */
const struct ca_view *standing_view(struct session *s, const struct ca_view *v);

#endif
