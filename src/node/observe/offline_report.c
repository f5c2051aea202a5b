#include "node/core/node.h"
#include "node/core/peers.h"
#include "node/observe/offline_report.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/metrics.h"
#include "base/shown.h"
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

static uint64_t seconds_between(uint64_t from_ms, uint64_t to_ms)
{
	return from_ms != 0 && to_ms > from_ms ? (to_ms - from_ms) / 1000 : 0;
}

static void interval_gauges(struct node *n, uint64_t now_ms)
{
	struct member_value from[METRIC_MEMBERS_MAX], until[METRIC_MEMBERS_MAX];
	uint64_t longest_s = 0;
	size_t count = 0;

	for (size_t i = 0; n->view != NULL && i < n->view->nodes_n &&
			   count < METRIC_MEMBERS_MAX;
	     i++) {
		const struct ca_node *one = &n->view->nodes[i];
		const struct peer *p = peers_find(n, one->id);
		uint64_t age_s;

		if (one->removed || p == NULL ||
		    (p->heard_ms != 0 &&
			clock_mono_ms() - p->heard_ms < NODE_SILENT_MS) ||
		    windows_until_ms(n, one->id) == 0)
			continue;
		from[count] = (struct member_value){
		    one->id, ca_complete_ms(n->view, one->id) / 1000};
		until[count++] = (struct member_value){
		    one->id, windows_until_ms(n, one->id) / 1000};
		age_s =
		    seconds_between(ca_complete_ms(n->view, one->id), now_ms);
		if (age_s > longest_s)
			longest_s = age_s;
	}
	metric_set(M_open_intervals, count);
	metric_set(M_open_interval_age, longest_s);
	metric_set_members(M_open_from, from, count);
	metric_set_members(M_open_until, until, count);
}

void offline_gauges(struct node *n)
{
	uint64_t now_ms = clock_unix_ms();
	struct front_offline o;

	offline_report(n, &o);
	metric_set(M_offline, o.since_ms != 0);
	metric_set(M_offline_age, seconds_between(o.since_ms, now_ms));
	metric_set(M_offline_left, seconds_between(now_ms, o.closes_ms));
	metric_set(M_journal_certificates, o.certificates);
	metric_set(M_journal_revocations, o.revocations);
	metric_set(M_journal_size, o.journal_bytes);
	metric_set(M_journal_failing,
	    n->offline.lost[0] != '\0' || n->offline.refused[0] != '\0');
	interval_gauges(n, now_ms);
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
		    "closes %s" RUNBOOK,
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
		text_fit(out, size,
		    "certificates that this node issued offline cannot be "
		    "logged, "
		    "so it signs no more CRLs: revoke its issuer and replace "
		    "it" RUNBOOK "; %s",
		    o->lost);
	else if (which == 2 && o->refused[0] != '\0')
		text_fit(out, size,
		    "the log refused a revocation that this node accepted "
		    "offline: run the command again; %s",
		    o->refused);
	else
		return false;
	return true;
}
