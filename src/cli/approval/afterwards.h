/* afterwards.h -- What the original command would have done after its change,
 * for `submit` to do. */
#ifndef QUORATE_CLI_APPROVAL_AFTERWARDS_H
#define QUORATE_CLI_APPROVAL_AFTERWARDS_H

#include "cli/approval/request.h"
#include "cli/members/member_removed.h"

struct afterwards {
	struct session *s;
	const struct request *r;
	json_t *asked;  /* see asked.h */
	uint64_t index; /* of the request's last entry */
	bool wait;      /* until every node publishes the change */
	bool strict;    /* `submit` has --wait itself, and exits as the command
			   would */
	bool again;     /* an earlier `submit` had it applied */
	bool in_effect; /* it changes nothing, so it was not sent */
	bool warned;    /* of nodes that lack an issuer's revocation */
	bool published; /* afterwards_wait has succeeded */
	FILE *words;    /* gets sentences for the operator */
	json_t *json;   /* gets members of the output's object */
	struct member_removed removed;
};

/* Call it before the request is sent. */
void afterwards_prepare(struct afterwards *w);
/* Waits until every node publishes a change that is no revocation. */
enum code afterwards_wait(struct afterwards *w, struct err *e) MUST_CHECK;
/* An error leaves the request applied, and its text says so. */
enum code afterwards_run(struct afterwards *w, struct err *e) MUST_CHECK;

#endif
