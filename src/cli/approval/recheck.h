/* recheck.h -- Runs the checks of the command that wrote an approval request
 * again, on the present state.  `sign` and `submit` share it. */
#ifndef QUORATE_CLI_APPROVAL_RECHECK_H
#define QUORATE_CLI_APPROVAL_RECHECK_H

#include "cli/approval/request.h"

/* Warnings go to s->err.  wait_s: for the nodes to publish the roots.
 * Errors: those with which the command would refuse it now. */
enum code recheck(struct session *s, const struct request *r, unsigned wait_s,
    struct err *e) MUST_CHECK;

/* Is it step 3 of `root rotate`?  `root withdraw` can sign the same command,
 * and neither waits nor deletes a key. */
bool recheck_ends_rotation(const struct request *r);

#endif
