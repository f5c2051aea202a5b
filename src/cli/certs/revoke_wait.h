/* revoke_wait.h -- `--wait all` after a revocation, for `revoke` and `submit`.
 */
#ifndef QUORATE_CLI_REVOKE_WAIT_H
#define QUORATE_CLI_REVOKE_WAIT_H

#include "cli/session/session.h"

struct revoke_wait {
	const struct ca_admin *commands; /* in: the revocation */
	size_t n;
	bool earlier; /* in: also wait for CRLs that earlier entries changed */
	json_t *lacking; /* the caller's array; as everywhere_wait_lacking() */
	bool partial;    /* out: a removed node may have issued more */
	bool unasked;    /* out: so may a node before 1.2, which does not say */
	bool idle;       /* out: a removed node runs, with old CRLs */
};

/* A usage error if --wait has another value than "all". */
enum code revoke_wait_usage(const struct cli_args *a, struct err *e) MUST_CHECK;

/* Until every node publishes the revocation at that log index.
 * Errors: E_UNAVAILABLE, which names a node that does not. */
enum code revoke_wait(struct session *s, uint64_t index, struct revoke_wait *w,
    struct err *e) MUST_CHECK;
/* After E_OK: is there no namespace and no removed node that lacks it? */
bool revoke_wait_is_complete(const struct revoke_wait *w);
void revoke_wait_tell(FILE *f, const struct revoke_wait *w);
/* The error for a revocation that is only journaled. */
enum code revoke_wait_unlogged(struct err *e) MUST_CHECK;

/* How many certificates the session's last command revoked, without a period.
 */
void revoke_tell_count(FILE *f, const struct session *s);

#endif
