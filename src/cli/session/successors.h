/* successors.h -- the next issuers of the nodes, signed while the root key is
 * open: so nobody has to be there when one ends. */
#ifndef QUORATE_CLI_SUCCESSORS_H
#define QUORATE_CLI_SUCCESSORS_H

#include "cli/session/session.h"

/* After a command for which the session opened the root key: whoever has less
 * than five years of issuers gets more.  What cannot be done is said, and no
 * error: the next such command does it. */
void successors_sign(struct cli_args *a, struct session *s);

/* The commands of one envelope. */
struct batch {
	struct ca_admin commands[CA_BATCH_MAX];
	struct buf certs[CA_BATCH_MAX]; /* of those that were added here */
	size_t n;
};
/* It begins with these, at most CA_BATCH_MAX, and borrows what they do. */
enum code batch_new(struct batch **out, const struct ca_admin *c, size_t n,
    struct err *e) MUST_CHECK;
void batch_free(struct batch *b); /* NULL is fine */
/* An order is done when the root key is closed again: so it takes successors
 * along, as many as fit.  v: what it was decided on. */
void successors_add(
    struct session *s, const struct ca_view *v, struct batch *b);

/* Gives that node an issuer that is valid from now, and adds one to *made.  The
 * session's root key is open. */
enum code successors_replace(
    struct session *s, uint64_t node, size_t *made, struct err *e) MUST_CHECK;

/* quorate issuer rotate */
cli_run rotate_run;

#endif
