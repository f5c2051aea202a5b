/* deliver.h -- Takes one signed revocation or lift to every node, because with
 * an offline window a node that is cut off from the log keeps issuing. */
#ifndef QUORATE_CLI_DELIVER_H
#define QUORATE_CLI_DELIVER_H

#include "cli/change/change.h"

/* Call it before a revocation is prepared.  If a node may issue offline, it
 * sets s->change->reach.delivers, and without a quorum it also does
 * local_enter().  Otherwise the session behaves as it did. */
enum code deliver_begin(struct session *s, struct err *e) MUST_CHECK;

/* The same for a suspension.  The session then asks those nodes only if it has
 * no other server, because a thief would answer for them. */
enum code deliver_begin_suspension(
    struct session *s, const struct ca_suspend *c, struct err *e) MUST_CHECK;

/* From now on only the log takes the commands.  It drops the rows. */
void deliver_end(struct session *s);

/* Does an offline node accept these commands? */
bool deliver_takes(const struct ca_admin *commands, size_t n);
/* Are they all revocations? */
bool deliver_revokes(const struct ca_admin *commands, size_t n);

/* As session_send(), and then to each node that the log did not reach.  It adds
 * a row for each node to s->change->reach.nodes.  E_OK with *index 0: it is not
 * logged, and at least one node has journaled it. After an error the rows, if
 * there are any, are still worth printing. */
enum code deliver_send(struct session *s, struct span signed_msg,
    const char *look, uint64_t *index, struct err *e) MUST_CHECK;

/* ---- deliver_report.c ---- */

/* The rows, with the fields of docs/how-to/revoke.md.  NULL: out of memory. */
json_t *deliver_json(const struct session *s);
size_t deliver_count(const struct session *s, enum delivery_outcome outcome);
/* Does the node's row have that outcome? */
bool deliver_outcome_is(
    const struct session *s, uint64_t node, enum delivery_outcome outcome);
/* What happened at each node, and what did not.  If all have applied it from
 * the log, only with --verbose. */
void deliver_print(FILE *f, const struct session *s);
/* The most certificates that it newly revoked at any node that journaled it. */
uint64_t deliver_revoked(const struct session *s);
/* Did a node that was reached refuse it, or fail to confirm it? */
bool deliver_was_declined(const struct session *s);

#endif
