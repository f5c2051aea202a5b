/* The status is put together on the loop's thread, and waits for its turn. */
#include "node/observe/report.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/metrics.h"
#include "node/core/node.h"
#include "node/core/peers.h"
#include "node/core/self.h"
#include "node/issuance/api_cert.h"
#include "node/issuance/endpoints.h"
#include "node/observe/bundle_poll.h"
#include "node/observe/crl_fetch.h"
#include "node/observe/ends.h"
#include "node/observe/istio_alarms.h"
#include "node/observe/members_report.h"
#include "node/observe/offline_report.h"
#include "node/observe/own_promises.h"
#include "node/observe/raised_alarms.h"
#include "node/observe/suspended_report.h"
#include "node/raft/heads.h"
#include "node/raft/removed.h"
#include "node/recovery/integrity.h"
#include "store/summary.h"

/* ---- Status ---- */

static const char *role_name(const struct node *n, const struct raft_status *st)
{
	return peers_among(st->conf.learners, st->conf.learners_n, n->id)
		   ? "learner"
		   : raft_state_name(st->state);
}

static void text_of(char *out, size_t size, struct span s)
{
	snprintf(out, size, "%.*s", (int)s.len, (const char *)s.p);
}

static void add_removed_by(struct front_status *out, uint64_t id)
{
	if (out->removed_by_n < CA_LIST_MAX)
		out->removed_by[out->removed_by_n++] = id;
}

static void fill_removals(const struct node *n, struct front_status *out)
{
	out->split_brain = removed_split(n);
	for (size_t i = 0; n->view != NULL && i < n->removed.nodes_n; i++) {
		const struct removed_node *r = &n->removed.nodes[i];
		const struct ca_node *one = ca_view_node(n->view, r->id);
		struct front_removed *to;

		if (!r->running || one == NULL)
			continue;
		to = &out->removed_running[out->removed_running_n++];
		to->id = r->id;
		text_of(to->cluster, sizeof(to->cluster), one->cluster);
		to->may_issue = !r->said.sender_removed;
		if (removed_each_other(r))
			add_removed_by(out, r->id);
	}
	for (size_t i = 0; i < n->peers_n; i++)
		if (peers_removed_self(&n->peers[i]))
			add_removed_by(out, n->peers[i].id);
}

static void fill_crls(const struct node *n, struct front_status *out)
{
	const size_t max = sizeof(out->crls) / sizeof(out->crls[0]);
	uint64_t now_s = clock_unix_ms() / 1000;

	for (size_t i = 0; n->view != NULL && i < n->view->issuers_n; i++) {
		const struct ca_issuer *is = &n->view->issuers[i];
		const struct ca_crl *c = ca_view_crl(n->view, is->key_id);
		const struct ca_node *owner = ca_view_node(n->view, is->node);
		struct front_crl *to;

		if (is->not_before_s > now_s || is->not_after_s + 86400 < now_s)
			continue; /* nobody looks at it yet, or any more */
		if (out->crls_n == max)
			return;
		to = &out->crls[out->crls_n++];
		text_of(to->issuer, sizeof(to->issuer), is->name);
		to->state = is->state;
		to->orphaned = owner != NULL && owner->removed;
		memcpy(to->key_id, is->key_id, sizeof(to->key_id));
		if (c == NULL)
			continue;
		to->number = c->number;
		to->this_s = c->this_s;
		to->next_s = c->next_s;
		to->entries = c->entries;
		to->signed_index = c->signed_index;
		to->due = c->number == 0 || c->dirty_index > c->content_index ||
			  ca_crl_is_full(c);
		to->older_at = offline_crls_publishes_older(n, c) ? n->id : 0;
		to->suspended = ca_is_suspended(suspended_who(n, is->node));
		to->confirmed = to->suspended && suspended_is_confirmed(n, c);
	}
}

static void fill_blocked(const struct node *n, struct front_status *out)
{
	for (size_t i = 0; n->view != NULL && i < n->view->clusters_n &&
			   out->blocked_n < FRONT_CHANGED_MAX;
	     i++) {
		struct front_blocked *to = &out->blocked[out->blocked_n];
		struct ca_block b;

		if (ca_block_get(n->ca, CA_REVOKE_CLUSTER,
			n->view->clusters[i].name, &b, NULL) != E_OK)
			continue;
		text_of(to->cluster, sizeof(to->cluster), b.what);
		to->since_ms = b.since_ms;
		out->blocked_n++;
	}
}

void report_fill(struct node *n, struct front_status *out)
{
	const struct config *c = &n->datadir.config;
	const struct ca_issuer *signs;
	struct raft_status st;

	raft_status(n->raft, &st);
	snprintf(out->trust_domain, sizeof(out->trust_domain), "%s",
	    c->trust_domain);
	snprintf(out->cluster, sizeof(out->cluster), "%s", c->cluster);
	snprintf(out->version, sizeof(out->version), "%s", QUORATE_VERSION);
	out->level = n->view == NULL ? 0 : n->view->level;
	out->id = n->id;
	out->leader = st.leader;
	out->term = st.hard.term;
	out->commit = st.hard.commit;
	out->applied = store_applied(n->store);
	out->first_index = store_first_index(n->store);
	out->last_index = store_last_index(n->store);
	snprintf(out->role, sizeof(out->role), "%s", role_name(n, &st));
	out->quorum = st.leader != 0;
	out->confined = n->confined;
	out->seal_key_external = n->datadir.seal.external;
	out->data_check = integrity_state(n);
	out->unverified_bytes = store_unchecked_bytes(n->store);
	out->backup_s = n->backups.last_s;
	recent_changes_report(n, out);
	report_head(n, &out->head);
	out->issued = n->proposals.issued;
	out->uptime_s = (clock_mono_ms() - n->started_ms) / 1000;
	signs = node_issuing(n, out->issuing_why, sizeof(out->issuing_why));
	if (signs != NULL)
		out->issuing_why[0] = '\0';
	members_report(n, &st, signs, out);
	fill_removals(n, out);
	offline_report(n, &out->offline);
	fill_crls(n, out);
	suspended_report(n, out);
	ends_fill(&out->ends, held_crls_newest(n), n->id, api_cert_ends_s(n),
	    clock_unix_ms() / 1000);
	endpoints_report(n, out->endpoints);
	raised_alarms_report(n, out);
	own_promises_report(n, out);
	fill_blocked(n, out);
	crl_fetch_warning(n, out->crl_warning, sizeof(out->crl_warning));
	istio_warning_crl(
	    n, out->ztunnel_warning, sizeof(out->ztunnel_warning));
	bundle_poll_report(n, out);
	out->history = n->history;
}

static enum code fill(struct node *n, void *arg, struct err *e)
{
	(void)e;
	report_fill(n, arg);
	return E_OK;
}

void report_status(void *ctx, struct front_status *out)
{
	memset(out, 0, sizeof(*out));
	(void)inbox_call(ctx, fill, out, NULL);
}

/* How old the state was when this process started. */
static atomic_uint_fast64_t start_age_ms;

uint64_t report_age_ms(void *ctx)
{
	struct node *n = ctx;
	uint64_t in_touch_ms = atomic_load(&n->in_touch_ms);

	return clock_mono_ms() - in_touch_ms +
	       (in_touch_ms == n->started_ms ? atomic_load(&start_age_ms) : 0);
}

void report_start_age(struct node *n)
{
	uint64_t logged_ms = n->ca != NULL ? ca_time_ms(n->ca) : 0;
	uint64_t started_ms =
	    clock_unix_ms() - (clock_mono_ms() - n->started_ms);

	if (logged_ms != 0 && logged_ms < started_ms)
		atomic_store(&start_age_ms, started_ms - logged_ms);
}

bool report_clock_off(void *ctx)
{
	struct node *n = ctx;

	return atomic_load(&n->clock.is_off);
}

/* ---- History ---- */

void report_history(struct node *n, const struct raft_status *st)
{
	uint64_t now_s = clock_unix_ms() / 1000, now_ms = clock_mono_ms();

	/* The election after a start is no outage. */
	history_note(&n->history, now_s,
	    st->leader != 0 || now_ms - n->started_ms < NODE_SILENT_MS);
	history_count(&n->history, now_s, n->id,
	    (struct history_counts){
		n->proposals.issued, metric_get(M_issue_refused)});
	for (size_t i = 0; i < n->peers_n; i++) {
		const struct peer *p = &n->peers[i];

		if (p->status_ms != 0 && now_ms - p->status_ms < NODE_SILENT_MS)
			history_count(&n->history, now_s, p->id,
			    (struct history_counts){p->issued, p->refused});
	}
}
