/* members_report.c -- See members_report.h. */
#include "node/observe/members_report.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/metrics.h"
#include "node/core/node.h"
#include "node/core/peers.h"
#include "node/core/self.h"
#include "node/issuance/publish.h"
#include "node/offline/suspended.h"
#include "node/raft/removed.h"

static const char *member_state(
    const struct raft_conf_state *c, const struct ca_node *one)
{
	if (one->removed)
		return peers_is_member(c, one->id) ? "leaving" : "removed";
	if (peers_among(c->voters, c->voters_n, one->id))
		return "voter";
	return peers_is_member(c, one->id) ? "learner" : "joining";
}

/* What a node has promised counts for as long as it is heard.  One that stands
 * still is heard less often. */
static void promises_as_heard(const struct peer *p, struct front_member *m)
{
	uint64_t ago_ms = clock_mono_ms() - p->promises_ms;
	bool holds = ago_ms < NODE_IN_TOUCH_MS &&
		     ((m->reachable && !m->doubted) || p->stands_still);

	m->has_promises = p->promises_ms != 0;
	for (enum promise_kind k = 0; k < PROMISE_KINDS; k++) {
		struct promise *one = &m->promises.of[k];

		*one = p->promises.of[k];
		if (!holds && one->kept != KEPT_NOT_MADE)
			*one = (struct promise){.kept = KEPT_UNKNOWN,
			    .cause = "no status has come from it lately"};
		one->age_ms += ago_ms;
	}
}

static void member_as_heard(
    struct node *n, const struct raft_status *st, struct front_member *m)
{
	struct mesh_peer_status link = {0};
	const struct peer *p = peers_find(n, m->id);
	const struct raft_peer_status *progress = peers_progress(st, m->id);
	uint64_t now = clock_mono_ms();

	if (p == NULL)
		return;
	(void)mesh_peer_status(n->mesh, m->id, &link);
	m->heard_ms_ago = link.heard_ms == 0 ? now : now - link.heard_ms;
	m->reachable = link.heard_ms != 0 && m->heard_ms_ago < NODE_SILENT_MS &&
		       !peers_removed_self(p) && !p->stands_still;
	m->doubted = m->reachable && link.fault[0] != '\0' &&
		     m->heard_ms_ago > NODE_STATUS_MS + NODE_DUTY_MS;
	promises_as_heard(p, m);
	m->applied = p->applied;
	m->match = progress == NULL ? p->applied : progress->match;
	m->tree_size = p->tree_size;
	m->clock_offset_ms = p->clock_offset_ms;
	m->issuing = p->issuing && m->reachable &&
		     alarm_layer_of(&m->promises.of[PROMISE_issuance]) == NULL;
	m->doors_only = p->doors_only;
	m->ambient = p->ambient;
	m->without_istio = p->without_istio;
	m->places = p->places;
	m->issued = p->issued;
	m->refused = p->refused;
	m->published = p->published;
	memcpy(m->version, p->level.version, sizeof(m->version));
	m->level_max = p->level.max;
	m->links_n = m->reachable ? p->links_n : 0;
	memcpy(m->links, p->links, sizeof(m->links));
}

static void member_as_self(struct node *n, const struct raft_status *st,
    const struct ca_issuer *signs, const struct front_status *out,
    struct front_member *m)
{
	m->reachable = true;
	m->match = st->last_index;
	m->applied = out->applied;
	m->tree_size = out->head.tree_size;
	m->issuing = signs != NULL;
	m->doors_only = m->issuing && ca_issuer_doors_only(signs);
	m->ambient = node_serves_ztunnels(n);
	m->without_istio = !node_serves_istio(n, n->view);
	m->places = node_key_places(n);
	m->issued = out->issued;
	m->refused = metric_get(M_issue_refused);
	m->published = publish_upto(n);
	memcpy(m->version, out->version, sizeof(m->version));
	m->level_max = ca_level_max();
	m->links_n = peers_links(n, m->links);
}

void members_report(struct node *n, const struct raft_status *st,
    const struct ca_issuer *signs, struct front_status *out)
{
	const size_t max = sizeof(out->members) / sizeof(out->members[0]);
	size_t left_out = n->view != NULL && n->view->nodes_n > max
			      ? n->view->nodes_n - max
			      : 0;

	for (size_t i = 0; n->view != NULL && i < n->view->nodes_n; i++) {
		const struct ca_node *one = &n->view->nodes[i];
		const struct ca_who who = suspended_who(n, one->id);
		struct front_member *m = &out->members[out->members_n];

		if (out->members_n == max)
			return;
		if (one->removed && left_out > 0) { /* the oldest ones */
			left_out--;
			continue;
		}
		m->id = one->id;
		(void)snprintf(m->cluster, sizeof(m->cluster), "%.*s",
		    SPAN_ARG(one->cluster));
		(void)snprintf(m->mesh_address, sizeof(m->mesh_address), "%.*s",
		    SPAN_ARG(one->mesh_address));
		(void)snprintf(m->state, sizeof(m->state), "%s",
		    member_state(&st->conf, one));
		m->leader = one->id == st->leader;
		m->shunned = peers_shunned(n, one->id);
		m->self = one->id == n->id;
		m->complete_ms = ca_complete_ms(n->view, one->id);
		m->may_issue_until_ms = windows_until_ms(n, one->id);
		m->last_expiry_ms =
		    one->removed ? windows_last_expiry_ms(n, one->id) : 0;
		m->restored = who.standing == CA_RESTORED;
		m->suspended = ca_is_suspended(who);
		m->restorable = one->removed ? RESTORABLE_KINDS
					     : key_copies_judge(n, one,
						   &m->source, &m->has_source);
		if (m->self)
			member_as_self(n, st, signs, out, m);
		else
			member_as_heard(n, st, m);
		out->members_n++;
	}
}
