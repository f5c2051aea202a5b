/* local.h -- Reads from one node's local state when no node has a quorum. */
#ifndef QUORATE_CLI_LOCAL_H
#define QUORATE_CLI_LOCAL_H

#include "cli/session/session.h"

#define LOCAL_OPTION                                                           \
	{                                                                      \
		"--require-quorum", NULL,                                      \
		    "without a quorum, fail instead of showing a node's "      \
		    "local state",                                             \
		    CLI_PLAIN                                                  \
	}

/* What the session's servers say of themselves. */
struct local_choice {
	/* The status of the best server, owned by the session: one with a
	 * quorum, or else the one with the longest state.  NULL: none gave it.
	 */
	const struct node_status *status;
	size_t server;
	bool quorum; /* a quorum confirmed a read there */
};

/* Asks the servers, and has the session begin with one that has a quorum.
 * Errors: as survey_run(). */
enum code local_choose(
    struct session *s, struct local_choice *out, struct err *e) MUST_CHECK;

/* The same, without waiting for an election to end. */
enum code local_choose_now(
    struct session *s, struct local_choice *out, struct err *e) MUST_CHECK;

/* The same, without waiting at an offline node that can elect no leader. */
enum code local_choose_urgent(
    struct session *s, struct local_choice *out, struct err *e) MUST_CHECK;

/* From now on the session reads only that server's local state, saves nothing
 * in the operator directory, and submits nothing to the log. */
enum code local_enter(
    struct session *s, const struct local_choice *c, struct err *e) MUST_CHECK;

/* local_enter() with the best server, unless one has a quorum. */
enum code local_enter_if_needed(struct session *s, struct err *e) MUST_CHECK;

/* Warns on standard error which node answers, how old its state is, and what
 * was verified.  Only after local_enter(). */
void local_warn(struct session *s);
/* For a command whose answer says itself that there is no quorum: warns only of
 * what cannot be verified. */
void local_check(struct session *s);

/* session_open() as an operator, for a command that signs nothing and has
 * LOCAL_OPTION.  Without a quorum it enters local state, and warns. */
enum code local_open(
    struct session **out, struct cli_args *a, struct err *e) MUST_CHECK;

#endif
