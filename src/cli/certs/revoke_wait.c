#include "cli/certs/revoke_wait.h"

#include <string.h>

#include "cli/certs/beyond.h"
#include "cli/certs/enforcement.h"
#include "cli/session/everywhere.h"

#define WAIT_S 10
#define DONE "revoked and logged"

enum code revoke_wait_usage(const struct cli_args *a, struct err *e)
{
	const char *wait = cli_value(a, "--wait");

	return wait == NULL || strcmp(wait, "all") == 0
		   ? E_OK
		   : cli_usage(e, "--wait %.20s: expected all", wait);
}

enum code revoke_wait(
    struct session *s, uint64_t index, struct revoke_wait *w, struct err *e)
{
	enum code rc = w->lacking == NULL ? err_nomem(e)
					  : everywhere_wait_lacking(s, index,
						w->earlier ? EVERYWHERE_ALL_CRLS
							   : EVERYWHERE_CRLS,
						WAIT_S, DONE, w->lacking, e);

	if (rc == E_OK && enforcement_awaits_merge(s))
		return err_set(e, E_UNAVAILABLE,
		    DONE ", but a node is still merging its journal, which may "
			 "have more certificates: run the same command again");
	if (rc == E_OK && revoke_wait_is_complete(w))
		enforcement_settled(s);
	return rc == E_OK ? beyond_wait(s, WAIT_S, DONE, &w->idle, e) : rc;
}

bool revoke_wait_is_complete(const struct revoke_wait *w)
{
	return !w->idle && json_array_size(w->lacking) == 0;
}

enum code revoke_wait_unlogged(struct err *e)
{
	return err_set(e, E_UNAVAILABLE,
	    "--wait all: the revocation is journaled, but is not logged "
	    "until a node that has it reaches a quorum");
}

/* Nodes know what they publish, and not what proxies do with it. */
void revoke_wait_tell(FILE *f, const struct revoke_wait *w)
{
	if (json_array_size(w->lacking) > 0)
		(void)fputs(
		    "The revocation did not reach every namespace; see the "
		    "warning.\n",
		    f);
	else if (w->idle)
		(void)fputs(
		    "The members publish the revocation, but a removed node "
		    "does not; see the warning.\n",
		    f);
	else
		(void)fputs("Every node publishes the revocation.\n", f);
	(void)fputs(
	    "Proxies that mount the CRLs receive it at their kubelet's next "
	    "sync, in about a\nminute. No proxy was asked: `quorate doctor` "
	    "shows which ones enforce it.\n",
	    f);
}

void revoke_tell_count(FILE *f, const struct session *s)
{
	if (s->revoked > 0)
		(void)fprintf(f,
		    "%llu certificate%s revoked, from %llu issuer%s",
		    (unsigned long long)s->revoked, s->revoked == 1 ? "" : "s",
		    (unsigned long long)s->issuers, s->issuers == 1 ? "" : "s");
	else
		(void)fprintf(f, "No certificate was revoked");
	if (s->revoked_before > 0)
		(void)fprintf(f, " (%llu already revoked)",
		    (unsigned long long)s->revoked_before);
}
