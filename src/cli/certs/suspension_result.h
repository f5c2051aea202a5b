/* suspension_result.h -- Asks the nodes whether their proxies have got a
 * suspension or its lift, and says so. */
#ifndef QUORATE_CLI_CERTS_SUSPENSION_RESULT_H
#define QUORATE_CLI_CERTS_SUSPENSION_RESULT_H

#include "cli/session/session.h"

struct suspension_sent {
	const struct ca_admin *command;
	uint64_t index; /* 0: it is not known to be logged */
	enum code rc;   /* of sending it; e has the reason */
	json_t *orders; /* for the JSON of `submit`; or NULL */
};

/* What the other nodes enforce decides, because the suspended one may have
 * lied about the outcome.  Returns sent->rc if none has a suspension, and sets
 * a->exit if some lag. */
enum code suspension_finish(struct cli_args *a, struct session *s,
    const struct suspension_sent *sent, struct err *e) MUST_CHECK;

#endif
