/* suspension_check.h -- When a suspension or its lift is refused.  The command,
 * `sign` and `submit` all ask here (ADR 106). */
#ifndef QUORATE_CLI_CERTS_SUSPENSION_CHECK_H
#define QUORATE_CLI_CERTS_SUSPENSION_CHECK_H

#include "cli/session/session.h"

/* E_OK for any other command.  E_CONFLICT says why not, and whether --force
 * helps. */
enum code suspension_check(
    struct session *s, const struct ca_admin *c, struct err *e) MUST_CHECK;

#endif
