/* servers_expected.h -- Nodes that an approval request would admit.
 *
 * Another operator may submit it, and the listed nodes may be down by this
 * operator's next command.  It may also never be submitted, so such a node
 * stays out of the file `servers`. */
#ifndef QUORATE_CLI_SESSION_SERVERS_EXPECTED_H
#define QUORATE_CLI_SESSION_SERVERS_EXPECTED_H

#include "cli/session/session.h"

/* Notes the nodes that these commands admit. */
void servers_expected_add(
    const struct session *s, const struct ca_admin *commands, size_t n);
/* Adds to s->servers a noted node that answers before any listed one does. */
void servers_expected_try(struct session *s);
/* Forgets them once all are members of v, or their requests have expired. */
void servers_expected_prune(const struct session *s, const struct ca_view *v);

#endif
