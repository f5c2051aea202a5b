#include "node/observe/own_promises.h"

#include <string.h>

#include "base/clock.h"
#include "base/shown.h"
#include "node/core/node.h"
#include "node/issuance/publish.h"
#include "node/observe/probes.h"
#include "node/offline/suspended.h"

/* The probes that each promise rests on, as bits. */
#define MACHINE (1U << PROBE_DISK | 1U << PROBE_MEMORY | 1U << PROBE_CPU)
static const unsigned rests_on[PROMISE_KINDS] = {
    [PROMISE_issuance] = MACHINE | 1U << PROBE_PORT | 1U << PROBE_SIGNER,
    [PROMISE_revocation] = MACHINE | 1U << PROBE_API | 1U << PROBE_SIGNER,
    [PROMISE_proxies] = 1U << PROBE_PUBLISHER,
    [PROMISE_recovery] = 1U << PROBE_DISK,
    [PROMISE_upkeep] = 1U << PROBE_DOWNLOADS,
};

/* ---- Faults ---- */

/* A full disk has an alarm of its own, and a witness node has no clients. */
static bool counts(const struct node *n, enum probe p)
{
	const struct ca_node *self = node_self(n);

	if (p == PROBE_PORT)
		return self != NULL && self->has_issuer;
	return p != PROBE_DISK || !n->space.low;
}

static void raise_failures(
    struct node *n, struct front_status *out, fault_fn *raise)
{
	char cause[PROMISE_CAUSE_MAX + 1];
	const char *blamed;
	enum alarm_kind layer;

	if (!failures_last(&n->failures, clock_mono_ms()))
		return;
	layer = probes_blame(n, &blamed);
	(void)text_fit(cause, sizeof(cause), "most requests fail (%s)%s",
	    n->failures.why, blamed);
	raise(out, alarm_advice(layer), cause);
}

static void raise_twins(
    struct node *n, struct front_status *out, fault_fn *raise)
{
	char cause[PROMISE_CAUSE_MAX + 1];
	struct mesh_peer_status link;

	for (size_t i = 0; i < out->members_n; i++) {
		const struct front_member *m = &out->members[i];
		const char *a = link.twins.seen[0].host;
		const char *b = link.twins.seen[1].host;

		if (!mesh_peer_status(n->mesh, m->id, &link) ||
		    !twins_are_running(&link.twins, clock_mono_ms()))
			continue;
		(void)text_fit(cause, sizeof(cause),
		    "two processes run as node %llu (%s), so one is a copy; "
		    "they connect from %s and %s",
		    (unsigned long long)m->id, m->cluster,
		    strcmp(a, b) < 0 ? a : b, strcmp(a, b) < 0 ? b : a);
		raise(out, alarm_advice(ALARM_copy), cause);
	}
}

void own_promises_raise(
    struct node *n, struct front_status *out, fault_fn *raise)
{
	const struct alarm_advice *unprepared = alarm_advice(ALARM_unprepared);
	const struct peer *unstored = key_copies_unstored(n);
	char cause[PROMISE_CAUSE_MAX + 1];

	for (enum probe p = 0; p < PROBES; p++) {
		struct promise found = evidence_judge(&n->evidence, p);

		if (found.kept == KEPT_NO && counts(n, p))
			raise(out, alarm_find(found.alarm), found.cause);
	}
	raise_failures(n, out, raise);
	raise_twins(n, out, raise);
	if (n->overload.cause[0] != '\0')
		raise(out, alarm_advice(ALARM_overload), n->overload.cause);
	if (n->offline.unprepared[0] != '\0')
		raise(out, unprepared, n->offline.unprepared);
	if (unstored == NULL)
		return;
	(void)text_fit(cause, sizeof(cause),
	    "it has no current copy of the issuer keys of node %llu; look for "
	    "the event key_copy_failed in the logs of both nodes",
	    (unsigned long long)unstored->id);
	raise(out, unprepared, cause);
}

/* ---- The promises ---- */

static bool is_made(struct node *n, enum promise_kind kind)
{
	const struct ca_node *self = node_self(n);

	switch (kind) {
	case PROMISE_issuance: return self == NULL || self->has_issuer;
	case PROMISE_proxies: return publish_upto(n) != UINT64_MAX;
	case PROMISE_peers: return n->peers_n > 0;
	case PROMISE_recovery:
		return self != NULL &&
		       (n->view->policy.key_copies ||
			   n->view->policy.offline_window_s != 0);
	default: return true;
	}
}

/* False: no alarm breaks it. */
static bool explain(
    const struct front_status *s, enum promise_kind kind, struct promise *out)
{
	const struct alarm_advice *gravest = NULL;

	for (size_t i = 0; i < s->alarms_n; i++) {
		if (((unsigned)s->advice[i]->breaks & 1U << kind) == 0 ||
		    !alarm_outranks(s->advice[i], gravest))
			continue;
		gravest = s->advice[i];
		*out = (struct promise){.kept = KEPT_NO};
		(void)text_fit(
		    out->alarm, sizeof(out->alarm), "%s", gravest->symbol);
		(void)text_fit(out->cause, sizeof(out->cause), "%s",
		    s->alarms[i] + s->cause_at[i]);
	}
	return gravest != NULL;
}

/* A node that does not vote may not have been started yet. */
static struct promise by_voters(const struct front_status *s)
{
	struct promise all = {.kept = KEPT_YES};

	for (size_t i = 0; i < s->members_n && all.kept == KEPT_YES; i++) {
		const struct front_member *m = &s->members[i];

		if (m->self || strcmp(m->state, "voter") != 0)
			continue;
		if (m->heard_ms_ago > all.age_ms)
			all.age_ms = m->heard_ms_ago;
		if (m->reachable)
			continue;
		all = (struct promise){.kept = KEPT_UNKNOWN};
		(void)text_fit(all.cause, sizeof(all.cause),
		    "it does not hear node %llu (%s)",
		    (unsigned long long)m->id, m->cluster);
	}
	return all;
}

static struct promise by_errands(struct node *n)
{
	struct promise all = {.kept = KEPT_YES};

	for (size_t i = 0; i < OUTSIDE_ERRANDS; i++) {
		uint64_t busy_ms = errand_busy_ms(&n->outside.errands[i]);

		if (busy_ms < ERRAND_HANGS_MS)
			continue;
		all.kept = KEPT_UNKNOWN;
		(void)text_fit(all.cause, sizeof(all.cause),
		    "it has waited %llu s for %s",
		    (unsigned long long)busy_ms / 1000,
		    i == OUTSIDE_FILE ? "a write to audit.file"
				      : "a server outside the trust domain");
	}
	return all;
}

static struct promise by_evidence(
    struct node *n, const struct front_status *s, enum promise_kind kind)
{
	struct promise all = kind == PROMISE_peers ? by_voters(s)
			     : kind == PROMISE_upkeep
				 ? by_errands(n)
				 : (struct promise){.kept = KEPT_YES};

	for (enum probe p = 0; p < PROBES && all.kept == KEPT_YES; p++) {
		struct promise one = evidence_judge(&n->evidence, p);

		if ((rests_on[kind] & 1U << p) == 0)
			continue;
		if (one.kept != KEPT_YES)
			return one;
		if (one.age_ms > all.age_ms)
			all.age_ms = one.age_ms;
	}
	return all;
}

static struct promise judge(
    struct node *n, const struct front_status *s, enum promise_kind kind)
{
	struct promise p = {.kept = KEPT_NOT_MADE};

	/* A witness node with a bad disk still promises nothing to workloads.
	 */
	if ((kind == PROMISE_issuance && !is_made(n, kind)) ||
	    explain(s, kind, &p) || !is_made(n, kind))
		return p;
	if (kind != PROMISE_issuance || s->issuing_why[0] == '\0')
		return by_evidence(n, s, kind);
	p.kept = KEPT_NO;
	(void)text_fit(p.cause, sizeof(p.cause), "%s", s->issuing_why);
	return p;
}

void own_promises_report(struct node *n, struct front_status *out)
{
	const struct promise *issuance = &n->promises.of[PROMISE_issuance];

	for (enum promise_kind k = 0; k < PROMISE_KINDS; k++) {
		struct promise now = judge(n, out, k);

		/* Whoever has seen a change here must not find the peers
		 * behind. */
		if (now.kept != n->promises.of[k].kept)
			n->next.status_ms = 0;
		n->promises.of[k] = now;
	}
	for (size_t i = 0; i < out->members_n; i++) {
		struct front_member *m = &out->members[i];

		if (!m->self)
			continue;
		m->has_promises = true;
		m->promises = n->promises;
		if (!m->issuing || alarm_layer_of(issuance) == NULL)
			continue;
		m->issuing = false;
		out->issuing_alarm = true;
		(void)text_fit(out->issuing_why, sizeof(out->issuing_why), "%s",
		    issuance->cause);
	}
}

/* ---- By the clock ---- */

bool own_promises_watch(struct node *n)
{
	char why[200];
	bool issues = node_issuing(n, why, sizeof(why)) != NULL;
	unsigned had = n->promises_basis;

	/* Those failures have their explanation. */
	if (!issues)
		n->failures = (struct failures){0};
	n->promises_basis = (issues ? 4U : 0) | (n->leader != 0 ? 2U : 0) |
			    (n->offline.since_ms != 0 ? 1U : 0);
	for (enum probe p = 0; p < PROBES; p++)
		n->promises_basis = n->promises_basis << 2 |
				    evidence_judge(&n->evidence, p).kept;
	return n->promises_basis != had;
}

static bool has_sound_peer(struct node *n)
{
	for (size_t i = 0; n->view != NULL && i < n->peers_n; i++) {
		const struct peer *p = &n->peers[i];

		if (p->issuing && !p->doors_only && peers_is_heard(n, p->id) &&
		    !peers_shunned(n, p->id) &&
		    suspended_grants(n, p->id, CA_COUNTS_AS_VOTER) &&
		    alarm_layer_of(&p->promises.of[PROMISE_issuance]) == NULL)
			return true;
	}
	return false;
}

/* A slow node is better than none, and an overloaded one stays ready: if all
 * left the load balancer at once, nobody would be served. */
static void add_failed(
    struct node *n, enum probe p, const char *part, struct buf *why)
{
	struct promise judged = evidence_judge(&n->evidence, p);
	struct finding found = evidence_of(&n->evidence, p);

	if (judged.kept == KEPT_NO && counts(n, p) &&
	    ((found.bad_ms != 0 && found.refused) || has_sound_peer(n)))
		buf_printf(
		    why, "this node's %s has failed: %s\n", part, judged.cause);
}

void own_promises_not_ready(struct node *n, struct buf *why)
{
	add_failed(n, PROBE_DISK, "disk", why);
	add_failed(n, PROBE_SIGNER, "signer", why);
	for (enum probe p = 0; p < PROBES && why->len == 0; p++)
		if (p != PROBE_PATH &&
		    evidence_of(&n->evidence, p).ended_ms == 0 &&
		    evidence_judge(&n->evidence, p).kept != KEPT_NO)
			buf_add_str(why, "starting\n");
}
