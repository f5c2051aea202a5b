/* order_optional.h -- The approval request for a change that is already in
 * effect (ADR 85).
 *
 * Such a command succeeds, and needs nobody's approval.  It still leaves a
 * request, so that a script that always runs `sign` and `submit` finds one.
 * The next request in that directory replaces it, so that a script that skips
 * them never finds two. */
#ifndef QUORATE_CLI_ORDER_OPTIONAL_H
#define QUORATE_CLI_ORDER_OPTIONAL_H

#include "cli/session/session.h"

/* Says that the commands are in effect, and keeps a request for them in the
 * session.  A request that cannot be made or written fails no command. */
void order_optional_sign(
    struct session *s, const struct ca_admin *commands, size_t n);
/* The same for Signed bytes that the caller has made. */
void order_optional_keep(struct session *s, struct span signed_msg);

/* After the command has succeeded: writes the request that was kept last,
 * unless the command has written one that is needed. */
void order_optional_write(struct session *s);

/* Was that file written so, and not signed since?  Nobody has signed the mark,
 * so it may only be a reason to refuse. */
bool order_optional_is(const char *path);

/* Before a request is written to path, or with NULL to the current directory:
 * deletes the optional ones there. */
void order_optional_drop(const char *path);

#endif
