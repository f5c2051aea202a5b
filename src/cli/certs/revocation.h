/* revocation.h -- Carries out a revocation, for `revoke` and `submit` alike:
 * it sends, writes deny rules, asks who refuses the certificates, waits and
 * reports.  A lift shares the sending. */
#ifndef QUORATE_CLI_REVOCATION_H
#define QUORATE_CLI_REVOCATION_H

#include "cli/session/session.h"

/* What a successful wait has found. */
struct revocation_published {
	json_t *lacking; /* as everywhere_wait_lacking(); the session's */
	bool partial;    /* a removed node may have issued more */
	bool unasked;    /* so may a node before 1.2, which does not say */
	bool idle;       /* a removed node runs, with old CRLs */
};

struct revocation {
	/* The plan. */
	struct session *s;
	const struct ca_admin *commands; /* a revocation, a block or both */
	size_t n;
	const char *name; /* the target as the operator typed it; or NULL */
	const char *file; /* that has it signed, for `submit`; or NULL */
	json_t *orders;   /* of its approval request; NULL: it has none */
	bool waits;       /* until every node publishes it */
	/* A failed wait is a warning, and no match is no failure: scripts for
	 * 1.1.0 expect status 0 once a request is applied. */
	bool lenient;

	/* The result. */
	uint64_t index; /* 0: it is only journaled */
	bool again;     /* an earlier `submit` had it applied */
	bool denied;    /* each --kube-context has its deny rule */
	bool nobody;    /* it named no unexpired certificate */
	bool waited;    /* with success, so `published` is set */
	struct revocation_published published;
};

/* Was it in effect before this command ran? */
bool revocation_is_repeat(const struct revocation *r);

/* Has the signed commands logged or journaled, and sets r->index and r->again.
 */
typedef enum code revocation_sender(
    struct revocation *r, void *arg, struct err *e);

/* After an error it has said what each node did, unless this is a lift. */
enum code revocation_send(struct revocation *r, revocation_sender *send,
    void *arg, struct err *e) MUST_CHECK;
/* Waits, reports and sets the exit status.  An error leaves the revocation in
 * effect, and its text says so. */
enum code revocation_finish(
    struct cli_args *a, struct revocation *r, struct err *e) MUST_CHECK;

/* ---- revocation_report.c ---- */

/* In words or as JSON, as a->form says. */
enum code revocation_report(
    struct cli_args *a, const struct revocation *r, struct err *e) MUST_CHECK;
/* What is in effect all the same, above the error of revocation_finish(). */
void revocation_report_failure(const struct revocation *r);

#endif
