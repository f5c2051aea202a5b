/* report.c -- how the node is: for operators, for probes, for peers.
 *
 * The status is put together on the loop's thread, and waits for its turn.
 * What probes ask for must come even if the loop hangs: reasons not to be ready
 * are written down ten times a second, and if that was long ago, the answer
 * says so. */
#include "node/core/node.h"
#include "node/core/peers.h"
#include "node/core/self.h"
#include "node/issuance/api_cert.h"
#include "node/issuance/endpoints.h"
#include "node/issuance/publish.h"
#include "node/kube/deny.h"
#include "node/kube/istiod.h"
#include "node/kube/remotes.h"
#include "node/observe/bundle_poll.h"
#include "node/observe/corporate_report.h"
#include "node/observe/crl_fetch.h"
#include "node/observe/ends.h"
#include "node/observe/istio_alarms.h"
#include "node/observe/members_report.h"
#include "node/observe/offline_report.h"
#include "node/observe/oversight_alarms.h"
#include "node/observe/own_address.h"
#include "node/observe/own_promises.h"
#include "node/observe/report.h"
#include "node/observe/suspended_report.h"
#include "node/raft/fork.h"
#include "node/raft/heads.h"
#include "node/raft/removed.h"
#include "node/raft/snapshot_in.h"
#include "node/recovery/integrity.h"
#include "node/recovery/skip.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alarms.h"
#include "base/clock.h"
#include "base/metrics.h"
#include "base/shown.h"
#include "ca/apply/offline.h"
#include "store/summary.h"
#include "node/observe/shared_alarms.h"

#define STUCK_MS 3000 /* the loop has not come round for that long */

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

static bool is_full(const struct front_status *s)
{
	return s->alarms_n == sizeof(s->alarms) / sizeof(s->alarms[0]);
}

/* An empty one is none. */
static void PRINTF_LIKE(4, 0) add_alarm(struct front_status *out,
    enum alarm_kind kind, bool is_own, const char *fmt, va_list ap)
{
	size_t i = out->alarms_n;

	if (is_full(out))
		return;
	text_vfit(out->alarms[i], sizeof(out->alarms[i]), fmt, ap);
	if (out->alarms[i][0] == '\0')
		return;
	out->advice[i] = alarm_advice(kind);
	out->merge_key_len[i] = is_own ? 0 : strlen(out->alarms[i]);
	out->alarms_n++;
}

/* If other nodes raise the same one, `quorate status` shows it once. */
static void PRINTF_LIKE(3, 4)
    alarm(struct front_status *out, enum alarm_kind kind, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	add_alarm(out, kind, false, fmt, ap);
	va_end(ap);
}

/* One about this node itself, which is shown for each node that raises it. */
static void PRINTF_LIKE(3, 4) own_alarm(
    struct front_status *out, enum alarm_kind kind, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	add_alarm(out, kind, true, fmt, ap);
	va_end(ap);
}

/* Appends what only this node knows to the alarm that was just raised.  If the
 * list is full, that alarm may not be in it. */
static void add_detail(struct front_status *out, const char *detail)
{
	char *text = out->alarms[out->alarms_n - 1];
	size_t len = strlen(text);

	if (!is_full(out))
		text_fit(
		    text + len, sizeof(out->alarms[0]) - len, "%s", detail);
}

static void fault_alarm(
    struct front_status *out, const struct alarm_advice *a, const char *cause)
{
	enum promise_kind first = 0;
	size_t i = out->alarms_n;

	while (((unsigned)a->breaks & 1U << first) == 0)
		first++;
	own_alarm(out, (enum alarm_kind)(a - alarm_advice(0)), "this node %s: %s",
	    promise_broken(first), cause);
	if (out->alarms_n > i)
		out->cause_at[i] = strlen(out->alarms[i]) - strlen(cause);
}

static void crl_alarms(const struct node *n, struct front_status *out)
{
	enum { CONFIGMAP_KIB = 1024 };
	uint64_t published_kib = metric_get(M_crl_bytes) / 1024;
	uint64_t now_s = clock_unix_ms() / 1000;

	for (size_t i = 0; n->view != NULL && i < n->view->issuers_n; i++) {
		const struct ca_issuer *is = &n->view->issuers[i];
		const struct ca_crl *c = ca_view_crl(n->view, is->key_id);

		/* One that is not renewed outlives all that it could list. */
		if (c == NULL || !ca_crl_goes_on(is, now_s) ||
		    c->next_s < now_s)
			continue;
		if (ca_crl_is_full(c))
			alarm(out, ALARM_crl_full,
			    "the CRL of issuer \"%.*s\" is full and omits "
			    "some revoked certificates: revoke the issuer",
			    (int)is->name.len, (const char *)is->name.p);
	}
	if (published_kib * 10 > CONFIGMAP_KIB * 7ULL)
		alarm(out, ALARM_crl_large,
		    "the CRLs together take %llu KiB; Istio's ConfigMap holds "
		    "%d",
		    (unsigned long long)published_kib, CONFIGMAP_KIB);
}

static void shared_alarms(const struct ca_view *v, struct front_status *out)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	char text[sizeof(out->alarms[0])];

	for (size_t i = 0; v != NULL && i < v->issuers_n; i++)
		if (shared_alarm_holders(
			v, &v->issuers[i], now_s, text, sizeof(text)))
			alarm(out, ALARM_shared_key, "%s", text);
	if (v != NULL && shared_alarm_issuer(v, now_s, text, sizeof(text)))
		alarm(out, ALARM_shared_issuer, "%s", text);
}

static void witness_alarms(const struct ca_view *v, struct front_status *out)
{
	for (size_t i = 0; v != NULL && i < v->clusters_n; i++)
		if (ca_witness_has_keys(v, &v->clusters[i]))
			alarm(out, ALARM_witness_keys,
			    "whoever runs the witness node of cluster %.*s can "
			    "get identities of the mesh: run quorate cluster "
			    "remove %.*s",
			    SPAN_ARG(v->clusters[i].name),
			    SPAN_ARG(v->clusters[i].name));
}

static void end_alarms(struct front_status *out)
{
	char text[sizeof(out->alarms[0])];

	for (size_t i = 0; i < out->ends.n; i++) {
		if (!out->ends.rows[i].soon)
			continue;
		ends_alarm(&out->ends, i, text, sizeof(text));
		if (out->ends.rows[i].kind == END_API_CERT)
			own_alarm(
			    out, ALARM_api_certificate_expiry, "%s", text);
		else
			alarm(out, ends_alarm_kind(out->ends.rows[i].kind),
			    "%s", text);
	}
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

static void shun_alarms(const struct node *n, struct front_status *out)
{
	uint64_t now_ms = clock_unix_ms(), until_ms = n->shun.until_ms;
	uint64_t left_ms = until_ms > now_ms ? until_ms - now_ms : 0;

	for (size_t i = 0; i < out->members_n; i++) {
		const struct front_member *m = &out->members[i];

		if (!m->shunned || strcmp(m->state, "removed") == 0)
			continue;
		alarm(out, ALARM_shunned,
		    "node %llu (%s) is isolated for another %llu "
		    "min: remove it before then (quorate member remove %llu)",
		    (unsigned long long)m->id, m->cluster,
		    (unsigned long long)left_ms / 60000,
		    (unsigned long long)m->id);
	}
}

/* The end of an alarm: the step at which connecting to each of these members
 * fails, or why it counts for no quorum.  out is returned. */
static const char *link_faults(struct node *n, const struct front_member *m,
    size_t count, char out[MESH_FAULT_ROOM])
{
	struct mesh_peer_status link;

	out[0] = '\0';
	for (size_t i = 0; i < count; i++) {
		const struct peer *p = peers_find(n, m[i].id);
		const char *why = p == NULL ? NULL : p->stalled;
		size_t len = strlen(out);

		if (n->mesh != NULL &&
		    mesh_peer_status(n->mesh, m[i].id, &link) &&
		    link.fault[0] != '\0')
			why = link.fault;
		if (why != NULL)
			text_fit(out + len, MESH_FAULT_ROOM - len,
			    "; node %llu: %s", (unsigned long long)m[i].id,
			    why);
	}
	return out;
}

/* How many more may be lost?  Without a quorum another alarm says so. */
static void voter_alarms(struct node *n, struct front_status *out)
{
	size_t voters = 0, up = 0, spare;
	char stop[60] = "one more voter failure stops", faults[MESH_FAULT_ROOM];

	for (size_t i = 0; i < out->members_n; i++) {
		bool votes = strcmp(out->members[i].state, "voter") == 0;

		voters += votes;
		up += votes && out->members[i].reachable;
	}
	/* Who has just started has not heard everybody. */
	if (!out->quorum || up <= voters / 2 ||
	    out->uptime_s < NODE_SILENT_MS / 1000)
		return;
	spare = up - voters / 2 - 1;
	if (spare > 0)
		snprintf(stop, sizeof(stop), "%zu more voter failures stop",
		    spare + 1);
	for (size_t i = 0; i < out->members_n; i++) {
		const struct front_member *m = &out->members[i];

		if (m->reachable || strcmp(m->state, "voter") != 0 ||
		    peers_among(out->removed_by, out->removed_by_n, m->id))
			continue;
		alarm(out, ALARM_voter_unreachable,
		    "node %llu (%s) is unreachable: %s %s. Start it, "
		    "or %s %llu)%s",
		    (unsigned long long)m->id, m->cluster, stop,
		    out->offline.window_s == 0 ? "issuance" : "the log",
		    n->view != NULL && n->view->policy.key_copies
			? "if its volume is lost, restore it (quorate member "
			  "restore"
			: "replace it (quorate member remove",
		    (unsigned long long)m->id,
		    m->may_issue_until_ms == 0
			? ""
			: ". It may have issued offline: keep its data "
			  "directory for quorate journal submit");
		add_detail(out, link_faults(n, m, 1, faults));
	}
}

/* It has issuers before it votes, so its absence is not that of a new node. */
static void heir_alarms(const struct node *n, struct front_status *out)
{
	for (size_t i = 0; out->quorum && i < out->members_n; i++) {
		const struct front_member *m = &out->members[i];
		const struct ca_node *one = ca_view_node(n->view, m->id);

		if (one->heir_of != 0 && !one->removed && !m->reachable &&
		    strcmp(m->state, "voter") != 0)
			alarm(out, ALARM_voter_unreachable,
			    "node %llu (%s) is restored, but does not run "
			    "yet%s",
			    (unsigned long long)m->id, m->cluster,
			    one->has_issuer ? ", so no CRL can list a new "
					      "revocation of its certificates"
					    : "");
	}
}

/* A node that has moved can still connect to the others, so it looks reachable
 * to them. */
static void one_way_alarms(struct node *n, struct front_status *out)
{
	const struct ca_node *self = node_self(n);
	char faults[MESH_FAULT_ROOM];

	if (self == NULL || self->removed || peers_shunned(n, n->id))
		return;
	for (size_t i = 0; i < out->members_n; i++) {
		const struct front_member *m = &out->members[i];
		const struct peer *p = peers_find(n, m->id);

		if (p == NULL || !m->reachable ||
		    strcmp(m->state, "voter") != 0 || !peers_one_way(p))
			continue;
		own_alarm(out, ALARM_one_way_link,
		    "node %llu (%s) reaches this node, but does not hear it: "
		    "check the route to %s, or if it has moved, run quorate "
		    "member set-address %llu ADDRESS%s",
		    (unsigned long long)m->id, m->cluster, m->mesh_address,
		    (unsigned long long)m->id, link_faults(n, m, 1, faults));
	}
}

static void removal_alarms(const struct node *n, struct front_status *out)
{
	const struct ca_node *self = node_self(n);
	enum alarm_kind kind =
	    out->split_brain ? ALARM_split_brain : ALARM_removed_running;
	char text[sizeof(out->alarms[0])];

	if (self != NULL && self->removed)
		own_alarm(out, ALARM_removed_running,
		    "this node was removed by an operator: stop it once "
		    "`quorate member list` no longer shows it as leaving");
	if (removed_told(n, text, sizeof(text)))
		own_alarm(out, kind, "%s", text);
	for (size_t i = 0; i < n->removed.nodes_n; i++) {
		if (!removed_alarm(n, i, text, sizeof(text)))
			continue;
		if (removed_each_other(&n->removed.nodes[i]))
			own_alarm(out, kind, "%s", text);
		else
			alarm(out, kind, "%s", text);
	}
}

static void suspension_alarms(const struct node *n, struct front_status *out)
{
	char text[sizeof(out->alarms[0])];

	for (size_t i = 0; i < out->suspended.n; i++) {
		suspended_alarm(n, &out->suspended.v[i], text, sizeof(text));
		alarm(out, ALARM_suspended, "%s", text);
	}
}

static void address_alarms(const struct node *n, struct front_status *out)
{
	char text[sizeof(out->alarms[0])];

	own_alarm(out, ALARM_address, "%s", own_address_alarm(n));
	for (size_t i = 0; n->view != NULL && i < n->view->nodes_n; i++)
		if (own_address_stranded(
			n, &n->view->nodes[i], text, sizeof(text)))
			alarm(out, ALARM_address, "%s", text);
}

static void istio_alarms(const struct node *n, struct front_status *out)
{
	char text[sizeof(out->alarms[0])];

	if (n->istiod != NULL)
		alarm(out, ALARM_istiod_certificate, "%s", n->istiod->alarm);
	if (istio_alarm_crl(n, text, sizeof(text)))
		alarm(out, ALARM_ztunnel_crl, "%s", text);
	for (size_t i = 0; i < out->members_n; i++)
		if (istio_alarm_unattended(n, out, i, text, sizeof(text)))
			alarm(out, ALARM_istiod_unattended, "%s", text);
	alarm(out, ALARM_deny_rules, "%s", deny_alarm(n));
	for (size_t i = 0; i < remotes_count(n); i++)
		if (remotes_alarm(n, i, text, sizeof(text)))
			own_alarm(out, ALARM_remote_access, "%s", text);
}

/* Why this node has stopped serving, if it has. */
static enum alarm_kind stopped_kind(const struct node *n)
{
	return n->level.unknown != 0     ? ALARM_feature_level
	       : skip_held(n)            ? ALARM_poison_entry
	       : n->diverged.forked != 0 ? ALARM_split_brain
					 : ALARM_diverged;
}

static void outside_alarms(struct node *n, struct front_status *out)
{
	static const enum alarm_kind kinds[OUTSIDE_ERRANDS] = {
	    [OUTSIDE_FILE] = ALARM_audit_sink,
	    [OUTSIDE_URL] = ALARM_audit_sink,
	    [OUTSIDE_WITNESSES] = ALARM_log_witness,
	    [OUTSIDE_CRLS] = ALARM_corporate_crl,
	    [OUTSIDE_BUNDLES] = ALARM_federation_stale,
	    [OUTSIDE_TRUST] = ALARM_chain_rejected};
	char text[sizeof(out->alarms[0])];

	for (size_t i = 0; i < OUTSIDE_ERRANDS; i++)
		if (errand_alarm(&n->outside.errands[i], text, sizeof(text)))
			alarm(out, kinds[i], "%s", text);
}

static void publishing_alarm(struct node *n, struct front_status *out)
{
	char text[sizeof(out->alarms[0])];

	if (publish_failing(n, text, sizeof(text)))
		alarm(out,
		    publish_awaits_migration(n) ? ALARM_other_ca
						: ALARM_publishing,
		    "%s", text);
	else if (n->kube != NULL &&
		 kube_others_alarm(n->kube, text, sizeof(text)))
		alarm(out, ALARM_publishing, "%s", text);
}

static void corporate_alarms(const struct ca_view *v, struct front_status *out)
{
	struct corporate_alarm a;

	for (size_t i = 0; v != NULL && i < v->links_n; i++)
		if (corporate_alarm(v, i, out->ends.now_s, &a))
			alarm(out, a.kind, "%s", a.text);
}

static void quorum_alarms(struct node *n, struct front_status *out)
{
	static const enum alarm_kind kinds[OFFLINE_ALARMS] = {
	    ALARM_offline, ALARM_journal_damaged, ALARM_revocation_refused};
	char text[sizeof(out->alarms[0])], faults[MESH_FAULT_ROOM];

	link_faults(n, out->members, out->members_n, faults);
	for (int i = 0; i < OFFLINE_ALARMS; i++)
		if (offline_alarm(n, out, i, text, sizeof(text)))
			own_alarm(out, kinds[i], "%s%s", text,
			    kinds[i] == ALARM_offline ? faults : "");
	if (!out->quorum && out->offline.since_ms == 0) {
		alarm(out, ALARM_no_quorum,
		    "no leader: a quorum of voters is not reachable, so no "
		    "certificates are issued (docs/runbooks/no-quorum.md)");
		add_detail(out, faults);
	}
	for (size_t i = 0; out->quorum && i < n->peers_n; i++)
		if (n->peers[i].stalled != NULL)
			alarm(out, ALARM_no_quorum,
			    "the quorum needs node %llu, but %s",
			    (unsigned long long)n->peers[i].id,
			    n->peers[i].stalled);
}

/* Among more voters, the majority decides who has diverged. */
static void head_alarms(struct node *n, struct front_status *out)
{
	struct raft_status st;

	raft_status(n->raft, &st);
	if (st.conf.voters_n != 2 || !peers_among(st.conf.voters, 2, n->id))
		return;
	for (size_t i = 0; i < 2; i++) {
		const struct peer *p = peers_find(n, st.conf.voters[i]);

		if (p != NULL && p->differs && peers_is_heard(n, p->id))
			own_alarm(out, ALARM_heads_differ,
			    "node %llu signs other tree heads than this node: "
			    "no command is confirmed, and both stop issuing "
			    "within an hour",
			    (unsigned long long)p->id);
	}
}

static const char *space_fault(const struct node *n)
{
	return n->space.low ? node_space_fault(n) : snapshot_in_space_fault(n);
}

/* The faults that both stop this node's issuer and raise an alarm. */
static bool has_issuing_alarm(
    const struct node *n, const struct front_status *s)
{
	const struct ca_node *self = node_self(n);

	return n->diverged.why[0] != '\0' || (self != NULL && self->removed) ||
	       own_clock_fault(n)[0] != '\0' || n->offline.lost[0] != '\0' ||
	       n->space.low || n->hsm.failed || s->offline.since_ms != 0;
}

static void fill_alarms(struct node *n, struct front_status *out)
{
	const char *no_space = space_fault(n);
	char text[sizeof(out->alarms[0])];

	own_promises_raise(n, out, fault_alarm);
	own_alarm(out, stopped_kind(n), "%s", n->diverged.why);
	if (old_copy_alarm(n, text, sizeof(text)))
		own_alarm(out, ALARM_old_copy, "%s", text);
	if (fork_led(n, text, sizeof(text)))
		alarm(out, ALARM_false_leader, "%s", text);
	for (size_t i = 0; oversight_alarm(n->view, i, text, sizeof(text)); i++)
		alarm(out, ALARM_unacknowledged, "%s", text);
	head_alarms(n, out);
	removal_alarms(n, out);
	address_alarms(n, out);
	alarm(out, ALARM_leader_leaving, "%s", n->alarm_members);
	own_alarm(out, ALARM_clock, "%s", n->alarm_clocks);
	own_alarm(out, ALARM_clock, "%s", own_clock_fault(n));
	for (size_t i = 0; i < n->peers_n; i++)
		if (level_alarm(n, &n->peers[i], text, sizeof(text)))
			alarm(out, ALARM_feature_level, "%s", text);
	shun_alarms(n, out);
	suspension_alarms(n, out);
	if (n->hsm.failed)
		own_alarm(out, ALARM_hsm, "%s", n->hsm.why);
	if (no_space != NULL)
		own_alarm(out, ALARM_disk_full, "%s", no_space);
	if (n->repair.ask != 0) {
		own_alarm(out, ALARM_log_damaged,
		    "this node's log was damaged: it does not vote until it "
		    "has fetched the lost entries from its peers "
		    "(docs/runbooks/corruption.md); found: %s",
		    store_repairing(n->store));
	}
	corporate_alarms(held_crls_newest(n), out);
	voter_alarms(n, out);
	heir_alarms(n, out);
	one_way_alarms(n, out);
	end_alarms(out);
	crl_alarms(n, out);
	if (n->unlisted.alarm[0] != '\0')
		alarm(out, ALARM_unlisted, "%s", n->unlisted.alarm);
	shared_alarms(n->view, out);
	witness_alarms(n->view, out);
	alarm(out, ALARM_token_keys, "%s", n->token_keys.alarm);
	publishing_alarm(n, out);
	for (int i = 0; i < FRONT_PROFILES; i++)
		if (out->endpoints[i].problem[0] != '\0')
			alarm(out, ALARM_bundle_endpoint,
			    "the %s bundle endpoint: %s",
			    out->endpoints[i].profile,
			    out->endpoints[i].problem);
	outside_alarms(n, out);
	quorum_alarms(n, out);
	istio_alarms(n, out);
	out->issuing_alarm =
	    out->issuing_why[0] != '\0' && has_issuing_alarm(n, out);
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
	fill_alarms(n, out);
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

static void note_following(struct node *n, const struct raft_status *st)
{
	const struct ca_node *self = node_self(n);

	if (st->leader != 0 && self != NULL && !self->removed &&
	    !node_is_stuck(n) && report_lag(n) <= NODE_LAG_MAX)
		atomic_store(&n->followed_ms, clock_mono_ms());
}

bool report_stale(void *ctx)
{
	struct node *n = ctx;
	uint64_t followed_ms = atomic_load(&n->followed_ms);

	return clock_mono_ms() > followed_ms + NODE_IN_TOUCH_MS;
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

/* ---- Readiness ---- */

/* Takes why. */
static void set_ready(struct node *n, struct buf *why)
{
	pthread_mutex_lock(&n->shared.lock);
	buf_free(&n->shared.not_ready);
	n->shared.not_ready = *why;
	n->shared.turned_ms = clock_mono_ms();
	pthread_mutex_unlock(&n->shared.lock);
	buf_init(why);
}

/* Told beside another reason, these are none by themselves: a node that has
 * moved may still have a quorum, and a member that lies can bring the others
 * about. */
static void add_likely_causes(struct node *n, struct buf *why)
{
	char led[320];

	if (own_address_alarm(n)[0] != '\0')
		buf_printf(why, "%s\n", own_address_alarm(n));
	if (removed_told(n, led, sizeof(led)))
		buf_printf(why, "%s\n", led);
	if (fork_led(n, led, sizeof(led)))
		buf_printf(why, "%s\n", led);
}

void report_publish(struct node *n, const struct raft_status *st)
{
	const char *no_space = space_fault(n);
	const struct ca_node *self = node_self(n);
	bool online = n->offline.since_ms == 0;
	uint64_t have, of;
	char issuing[200], old[320];
	struct buf why = {0};

	note_following(n, st);
	/* First: waiting does not help here, as it may with the others. */
	if (n->diverged.why[0] != '\0')
		buf_printf(&why, "%s\n", n->diverged.why);
	if (online && old_copy_is_stuck(n, old, sizeof(old)))
		buf_printf(&why, "%s\n", old);
	if (n->repair.ask != 0)
		buf_add_str(&why,
		    "this node's log was damaged: it does not vote until it "
		    "has fetched the lost entries from its peers "
		    "(docs/runbooks/corruption.md)\n");
	if (online && snapshot_in_progress(n, &have, &of))
		buf_printf(&why,
		    "this node is receiving a snapshot: it has %llu of %llu "
		    "entries\n",
		    (unsigned long long)have, (unsigned long long)of);
	if (self == NULL)
		buf_add_str(&why,
		    "this node has not received the log from its peers yet\n");
	else if (self->removed)
		buf_add_str(&why, "this node was removed by an operator\n");
	else if (strcmp(role_name(n, st), "learner") == 0)
		buf_add_str(&why,
		    "this node is a learner: it must catch up before it can "
		    "vote\n");
	if (online && report_lag(n) > NODE_LAG_MAX && why.len == 0)
		buf_printf(&why,
		    "this node is %llu entries behind its peers and is "
		    "catching up\n",
		    (unsigned long long)report_lag(n));
	if (online && st->leader == 0)
		buf_add_str(&why,
		    "no leader: a quorum of voters is not reachable "
		    "(docs/runbooks/no-quorum.md)\n");
	if (!api_cert_there(n))
		buf_add_str(&why, "no API certificate yet\n");
	if (no_space != NULL && (online || n->space.low))
		buf_printf(&why, "%s\n", no_space);
	if (self != NULL && !self->removed && self->has_issuer &&
	    n->diverged.why[0] == '\0' && !n->space.low &&
	    node_issuer(n, issuing, sizeof(issuing)) == NULL)
		buf_printf(&why, "%s\n", issuing);
	own_promises_not_ready(n, &why);
	if (why.len > 0)
		add_likely_causes(n, &why);
	set_ready(n, &why);
}

void report_not_ready(struct node *n, const char *why)
{
	struct buf one = {0};

	buf_printf(&one, "%s\n", why);
	set_ready(n, &one);
}

enum code report_ready(void *ctx, struct buf *why)
{
	struct node *n = ctx;
	uint64_t ago;

	pthread_mutex_lock(&n->shared.lock);
	buf_add_span(why, buf_span(&n->shared.not_ready));
	ago = clock_mono_ms() - n->shared.turned_ms;
	pthread_mutex_unlock(&n->shared.lock);
	if (ago > STUCK_MS)
		buf_printf(why,
		    "the node's main loop has been stalled for %llu s: check "
		    "for a slow or stuck disk\n",
		    (unsigned long long)ago / 1000);
	return why->len == 0 ? E_OK : E_UNAVAILABLE;
}
