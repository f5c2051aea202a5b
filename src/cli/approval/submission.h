/* submission.h -- Checks an approval request for the last time and sends it,
 * for `submit` and for `apply`.  It prints only warnings. */
#ifndef QUORATE_CLI_APPROVAL_SUBMISSION_H
#define QUORATE_CLI_APPROVAL_SUBMISSION_H

#include "cli/approval/request.h"

struct submission {
	struct session *s;
	struct request *r;
	const char *path; /* of its file */
	bool strict;      /* the caller waits, and exits as the command would */
	bool may_repeat;  /* a request that was applied before is no error */
	bool in_effect;   /* it changes nothing, so it is only confirmed */

	uint64_t index; /* of the request's last entry */
	bool again;     /* an earlier `submit` had it applied */
};

/* Runs the checks, drops the signatures that do not count, and places the
 * request after the changes that do not concern it. */
enum code submission_prepare(struct submission *w, struct err *e) MUST_CHECK;
/* For w->in_effect, after submission_prepare(). */
bool submission_changes_nothing(const struct submission *w);
/* Errors: as session_send(); E_CONFLICT for a repeat, unless may_repeat. */
enum code submission_send(struct submission *w, struct err *e) MUST_CHECK;
/* Had the log applied it before submission_send()? */
bool submission_is_repeat(const struct submission *w);

#endif
