/* beyond.c -- Asks the members about running nodes that their log does not
 * reach.  A member of 1.0 knows of none. */
#include "cli/certs/beyond.h"

#include "cli/change/everywhere.h"
#include "cli/term/wait.h"

#define STOP_MS 10000
#define RUNBOOK "docs/runbooks/divergence-and-split-brain.md"

/* The report may come from the other side, if this log has not removed it.
 * *idle becomes the id of a removed node that runs and does not issue. */
static enum code judge(
    const struct node_status *status, uint64_t *idle, struct err *e)
{
	for (size_t i = 0; i < status->removed_running_n; i++) {
		const struct removed_status *r = &status->removed_running[i];

		if (!r->may_issue.no)
			return err_set(e, E_UNAVAILABLE,
			    "node %llu has removed node %llu (%s), which is "
			    "still running and may issue, and revocations do "
			    "not pass between them: see " RUNBOOK,
			    (unsigned long long)status->id,
			    (unsigned long long)r->id, r->cluster);
		*idle = r->id;
	}
	return E_OK;
}

/* strict: a member that does not answer is an error. */
static enum code ask_all(
    struct client *c, bool strict, uint64_t *idle, struct err *e)
{
	enum code rc = E_OK;

	*idle = 0;
	for (size_t i = 0; i < client_servers(c) && rc == E_OK; i++) {
		CLEANUP(node_status_freep) struct node_status *status = NULL;

		rc = node_status_get(&status, c, i, e);
		if (rc == E_OK)
			rc = judge(status, idle, e);
		else if (!strict)
			rc = E_OK;
	}
	return rc;
}

enum code beyond_check(struct session *s, const char *done, struct err *e)
{
	struct client *c = NULL;
	struct err why = {0};
	uint64_t idle;
	const struct ca_view *v;
	enum code rc = E_OK;

	if (session_trust(s, &v, NULL) == E_OK &&
	    everywhere_client(s, v, &c, NULL) == E_OK)
		rc = ask_all(c, false, &idle, &why);
	client_close(c);
	return rc == E_OK ? rc : err_set(e, rc, "%s, but %s", done, why.text);
}

enum code beyond_wait(
    struct session *s, const char *done, bool *idle, struct err *e)
{
	uint64_t id = 0;
	struct client *c = NULL;
	struct err why = {0};
	const struct ca_view *v;
	enum code rc = session_trust(s, &v, &why);

	if (rc == E_OK)
		rc = everywhere_client(s, v, &c, &why);
	if (rc == E_OK)
		WAIT_LOOP(
		    w, .what = "a removed node to stop", .limit_ms = STOP_MS)
			if ((rc = ask_all(c, true, &id, &why)) == E_OK)
				break;
	client_close(c);
	*idle = id != 0;
	if (rc != E_OK)
		return err_set(e, E_UNAVAILABLE, "%s, but %s", done, why.text);
	if (*idle)
		fprintf(s->err,
		    "quorate: warning: node %llu was removed and is still "
		    "running. It issues nothing, but its CRLs lack this "
		    "change: "
		    "stop it.\n",
		    (unsigned long long)id);
	return E_OK;
}
