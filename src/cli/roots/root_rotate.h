/* root_rotate.h -- quorate root rotate, and what other commands owe to a
 * rotation that is under way. */
#ifndef QUORATE_CLI_ROOT_ROTATE_H
#define QUORATE_CLI_ROOT_ROTATE_H

#include "cli/session/session.h"

cli_run root_rotate_run;

/* While the root before is trusted, its CRL lists them as well: one order says
 * both, or it could be half done.  *commands: so many of the session's say so
 * now; 0 where there is no such root, or its key.  keep: what they point to. */
enum code root_last_revoke(struct cli_args *a, struct session *s,
    const struct span *certs, size_t n, enum ca_reason reason,
    struct buf keep[2], size_t *commands, struct err *e) MUST_CHECK;

#endif
