#include "node/core/node.h"
#include "node/observe/offline_report.h"

#include <stdio.h>

#include "base/clock.h"
#include "json/json.h"

#define RUNBOOK " (docs/runbooks/no-quorum.md)"

void offline_report(const struct node *n, struct front_offline *out)
{
	struct journal *j = n->offline.journal;

	*out = (struct front_offline){0};
	if (n->view == NULL || j == NULL)
		return;
	out->window_s = n->view->policy.offline_window_s;
	out->since_ms = n->offline.since_ms;
	out->closes_ms = out->since_ms == 0 ? 0 : node_window_closes_ms(n);
	out->revocations = offline_revocations(n);
	out->certificates = offline_waiting(n) - out->revocations;
	out->journal_bytes = journal_bytes(j);
}

static bool tell_offline(const struct front_status *s, char *out, size_t size)
{
	char when[32];

	if (s->offline.since_ms == 0)
		return false;
	time_text_from(
	    when, s->offline.closes_ms / 1000, clock_unix_ms() / 1000);
	if (s->issuing_why[0] != '\0')
		snprintf(out, size,
		    "this node is offline and issues nothing: %s",
		    s->issuing_why);
	else
		snprintf(out, size,
		    "no quorum: this node issues offline, and its window "
		    "closes "
		    "%s; CRLs do not change until the quorum is back" RUNBOOK,
		    when);
	return true;
}

bool offline_alarm(const struct node *n, const struct front_status *s,
    int which, char *out, size_t size)
{
	const struct offline_state *o = &n->offline;

	if (which == 0)
		return tell_offline(s, out, size);
	if (which == 1 && o->lost[0] != '\0')
		snprintf(out, size,
		    "certificates that this node issued offline cannot be "
		    "logged, "
		    "so it signs no more CRLs: revoke its issuer and replace "
		    "it" RUNBOOK "; %.150s",
		    o->lost);
	else if (which == 2 && o->refused[0] != '\0')
		snprintf(out, size,
		    "the log refused a revocation that this node accepted "
		    "offline: run the command again; %.199s",
		    o->refused);
	else
		return false;
	return true;
}
