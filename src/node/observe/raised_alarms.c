#include "node/observe/raised_alarms.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/alarms.h"
#include "base/clock.h"
#include "base/metrics.h"
#include "base/shown.h"
#include "node/core/node.h"
#include "node/core/peers.h"
#include "node/core/self.h"
#include "node/issuance/publish.h"
#include "node/kube/deny.h"
#include "node/kube/istiod.h"
#include "node/kube/remotes.h"
#include "node/observe/corporate_report.h"
#include "node/observe/ends.h"
#include "node/observe/istio_alarms.h"
#include "node/observe/offline_report.h"
#include "node/observe/oversight_alarms.h"
#include "node/observe/own_address.h"
#include "node/observe/own_promises.h"
#include "node/observe/shared_alarms.h"
#include "node/observe/suspended_report.h"
#include "node/raft/fork.h"
#include "node/raft/removed.h"
#include "node/raft/snapshot_in.h"
#include "node/recovery/skip.h"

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
	own_alarm(out, (enum alarm_kind)(a - alarm_advice(0)),
	    "this node %s: %s", promise_broken(first), cause);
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

static enum alarm_kind publishing_kind(struct node *n)
{
	if (publish_awaits_migration(n))
		return ALARM_other_ca;
	return n->kube != NULL && kube_is_denied(n->kube) ? ALARM_permissions
							  : ALARM_publishing;
}

static void publishing_alarm(struct node *n, struct front_status *out)
{
	char text[sizeof(out->alarms[0])];

	if (publish_failing(n, text, sizeof(text)))
		alarm(out, publishing_kind(n), "%s", text);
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

const char *raised_space_fault(const struct node *n)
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

void raised_alarms_report(struct node *n, struct front_status *out)
{
	const char *no_space = raised_space_fault(n);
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
