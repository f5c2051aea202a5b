/* lost.h -- a log goes on where it ends here, though others may have had more:
 * what that means, and who leaves. */
#ifndef QUORATE_CLI_LOST_H
#define QUORATE_CLI_LOST_H

#include "cli/session/session.h"

struct offline;

/* What may be missing behind that entry, for the operator. */
void lost_tell(FILE *f, const struct session *s, const struct ca_view *v,
    uint64_t last_index, uint64_t last_time_ms);
/* The last entry up to which the operator's folder knows changes of trust that
 * v lacks; 0: it lacks none. */
uint64_t lost_trust(const struct session *s, const struct ca_view *v);
/* Then the folder forgets them, or it would take the log for a lie. */
enum code lost_forget(
    const struct session *s, const struct ca_view *v, struct err *e) MUST_CHECK;
/* The file `servers` names the node that stays, and none of v's other nodes.
 * The recovery is done by then, so a failure is only a warning. */
void lost_servers(const struct session *s, const struct ca_view *v,
    const struct ca_node *stays);
/* Orders that remove every member but that one, each decided on the state
 * behind the one before; the first begins with the n commands of c. */
enum code lost_order(const struct session *s, const struct ca_view *v,
    uint64_t stays, struct ca_admin c[CA_BATCH_MAX], size_t n,
    struct offline *log, struct err *e) MUST_CHECK;

#endif
