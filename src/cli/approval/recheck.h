/* recheck.h -- Runs the checks of the command that wrote an approval request
 * again, on the present state.  `sign` and `submit` share it. */
#ifndef QUORATE_CLI_APPROVAL_RECHECK_H
#define QUORATE_CLI_APPROVAL_RECHECK_H

#include "cli/approval/request.h"

/* Warnings go to s->err.  wait_s: for the nodes to publish the roots.  It
 * renews r->v, also after an error.  Errors: those with which the command would
 * refuse it now; E_STALE if trust has changed meanwhile. */
enum code recheck(struct session *s, struct request *r, unsigned wait_s,
    struct err *e) MUST_CHECK;

#endif
