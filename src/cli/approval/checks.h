/* checks.h -- What the command line checks of a change of trust, beyond the
 * log's own rules.  The command runs these before it signs, and `sign` and
 * `submit` run them on the state of their own time (ADR 106).
 *
 * A command may run one earlier as well, to spare a ceremony with the root key.
 * A check that only a command runs does not protect its approval request. */
#ifndef QUORATE_CLI_APPROVAL_CHECKS_H
#define QUORATE_CLI_APPROVAL_CHECKS_H

#include "cli/session/session.h"

struct checks {
	const struct ca_admin *commands;
	size_t n;
	struct span decided_on; /* a request's chain value, or empty */
	/* The commands are of `root rotate`.  `root withdraw` can sign the same
	 * as its last step, and does not wait for the workloads. */
	bool rotates;
	bool was_waived; /* the requester skipped the checks of a rotation */
	unsigned wait_s; /* for the nodes to publish the roots */
	/* Set to why the nodes would refuse the commands, if they would. */
	struct err refusal;
};

/* Warnings go to s->err.  It can replace the session's view.  Errors: why the
 * commands must not be sent; E_STALE if trust has changed meanwhile. */
enum code checks_run(
    struct session *s, struct checks *k, struct err *e) MUST_CHECK;

/* Sets *copy to the session's trust before the commands; the caller closes it.
 * Errors: E_NOTFOUND for commands that no copy can judge. */
enum code checks_copy_trust(struct ca_replay **copy, const struct session *s,
    const struct checks *k, struct err *e) MUST_CHECK;

#endif
