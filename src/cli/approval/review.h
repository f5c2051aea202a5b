/* review.h -- Shows a signer what an approval request would do now. */
#ifndef QUORATE_CLI_APPROVAL_REVIEW_H
#define QUORATE_CLI_APPROVAL_REVIEW_H

#include "cli/approval/request.h"

/* Who asks for what, former and new values, what stops working, and the
 * requester's warnings.  True: no table of the changes could add to that. */
bool review_print_effect(FILE *f, struct session *s, struct request *r);
/* Do the tables come before the sentences?  A script finds the table of changes
 * on the first line, except in a recovery and with -f. */
bool review_tables_lead(
    FILE *f, const struct session *s, const struct request *r);
/* That table unless all_said.  The signed fields follow with --verbose, or if f
 * is no terminal. */
void review_print_tables(
    FILE *f, const struct session *s, const struct request *r, bool all_said);
void review_print_signers(FILE *f, const struct request *r);

/* Only the warnings of the checks.  Not for a recovery. */
void review_warn(FILE *f, struct session *s, struct request *r);

/* The same checks and values for the operator who makes the change, on standard
 * error: the `review` of struct change_steps. */
enum code review_own(struct session *s, const struct ca_admin *commands,
    size_t n, bool for_approval, struct err *e) MUST_CHECK;

#endif
