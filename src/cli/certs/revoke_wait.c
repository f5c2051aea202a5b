#include "cli/certs/revoke_wait.h"

#include <string.h>

#include "cli/change/change.h"
#include "cli/certs/beyond.h"
#include "cli/certs/enforcement.h"
#include "cli/change/everywhere.h"

#define DONE "revoked and logged"

enum code revoke_wait_usage(const struct cli_args *a, struct err *e)
{
	const char *wait = cli_value(a, "--wait");

	return wait == NULL || strcmp(wait, "all") == 0
		   ? E_OK
		   : cli_usage(e, "--wait %.20s: expected all", wait);
}

/* The second wait is for nodes before 1.2, and names the places that a node
 * does not wait for. */
enum code revoke_wait(
    struct session *s, uint64_t index, struct revoke_wait *w, struct err *e)
{
	struct err why = {0};
	bool too_old;
	enum code rc;

	if (w->lacking == NULL)
		return err_nomem(e);
	rc = enforcement_wait(s, w->commands, w->n, index, &too_old, &why);
	/* A split brain would be the cause. */
	if (rc != E_OK && beyond_check(s, DONE, e) != E_OK)
		return E_UNAVAILABLE;
	if (rc != E_OK)
		return err_set(e, rc, DONE ", but %s", why.text);
	w->partial = !too_old && enforcement_is_partial(s);
	w->unasked = too_old && s->change->reach.delivery != NULL;
	rc = everywhere_wait_lacking(s, index,
	    w->earlier ? EVERYWHERE_ALL_CRLS : EVERYWHERE_CRLS,
	    ENFORCEMENT_WAIT_S, DONE, w->lacking, e);
	return rc == E_OK ? beyond_wait(s, DONE, &w->idle, e) : rc;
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
	else if (w->unasked)
		(void)fputs(
		    "The CRLs list the logged certificates, but a node "
		    "before 1.2 does not say whether it has issued more "
		    "offline.\n",
		    f);
	else if (w->partial)
		(void)fputs("The CRLs list the known certificates, but a "
			    "removed node may have issued more.\n",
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
	if (s->change->outcome.revoked > 0)
		(void)fprintf(f,
		    "%llu certificate%s revoked, from %llu issuer%s",
		    (unsigned long long)s->change->outcome.revoked,
		    s->change->outcome.revoked == 1 ? "" : "s",
		    (unsigned long long)s->change->outcome.issuers,
		    s->change->outcome.issuers == 1 ? "" : "s");
	else
		(void)fprintf(f, "No certificate was revoked");
	if (s->change->outcome.revoked_before > 0)
		(void)fprintf(f, " (%llu already revoked)",
		    (unsigned long long)s->change->outcome.revoked_before);
}
