/* order.h -- where policy wants the signatures of several administrators, an
 * order waits for them in a file. */
#ifndef QUORATE_CLI_ORDER_H
#define QUORATE_CLI_ORDER_H

#include "cli/session/session.h"

/* How long they have. */
#define ORDER_LIFE_MS (CA_ENVELOPE_LIFE_MAX_MS - 3600000) /* clocks differ */

/* Signed bytes with the first signature, into a new file of the current folder.
 * next: as in struct order_blocks.  Never E_OK: the text says where it is, and
 * what comes next.  Sets s->ordered if it is there. */
enum code order_put(struct session *s, struct span signed_msg, struct span next,
    uint32_t wanted, struct err *e) MUST_CHECK;

/* Appends the command line that wrote this request, if it has to be repeated.
 * False: it was not run with this operator directory. */
bool order_command(
    const struct session *s, const struct ca_envelope *env, struct buf *out);

/* Creates a file that `quorate submit` takes.  Errors: as fs_create(). */
enum code order_save(
    const char *path, struct span signed_msg, struct err *e) MUST_CHECK;

#endif
