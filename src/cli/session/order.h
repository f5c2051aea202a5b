/* order.h -- where policy wants the signatures of several administrators, an
 * order waits for them in a file. */
#ifndef QUORATE_CLI_ORDER_H
#define QUORATE_CLI_ORDER_H

#include "ca/ca.h"

/* How long they have.  What changes trust must be begun anew when something
 * else changed it meanwhile. */
#define ORDER_LIFE_MS (CA_ENVELOPE_LIFE_MAX_MS - 3600000) /* clocks differ */

/* Signed bytes with the first signature, into a new file of the current folder.
 * Never E_OK: the text says where it is, and what comes next.  *put: it is
 * there. */
enum code order_put(struct span signed_msg, uint32_t wanted, bool *put,
    struct err *e) MUST_CHECK;

/* Creates a file that `quorate submit` takes.  Errors: as fs_create(). */
enum code order_save(
    const char *path, struct span signed_msg, struct err *e) MUST_CHECK;

#endif
