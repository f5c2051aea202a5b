/* review.h -- Shows a signer what an approval request would do now. */
#ifndef QUORATE_CLI_APPROVAL_REVIEW_H
#define QUORATE_CLI_APPROVAL_REVIEW_H

#include "cli/approval/request.h"

/* Who asks for what, former and new values, what stops working, the requester's
 * warnings, and who has signed.  The signed fields follow with --verbose, or if
 * f is no terminal. */
void review_print(FILE *f, struct session *s, struct request *r);

/* Only the warnings of the checks.  Not for a recovery. */
void review_warn(FILE *f, struct session *s, struct request *r);

/* After checks_run(): says on standard error which workloads lose their
 * renewals.  `status` cannot show those afterwards. */
void review_tell_clusters(struct session *s, const struct checks *k);

/* The same checks and values for the operator who makes the change, on standard
 * error: the `review` of struct change_steps. */
enum code review_own(struct session *s, const struct ca_admin *commands,
    size_t n, bool for_approval, struct err *e) MUST_CHECK;

#endif
