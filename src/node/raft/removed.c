/* removed.c -- Notices removed nodes that still run, and tells them so.
 *
 * A removed node stays a former peer of the transport, which authenticates it
 * and gives it nothing else.  One that does not know of its removal dials us,
 * and we answer with a notice.  Two groups that removed each other would never
 * dial, but one of them must have done so without a quorum: so a node whose
 * removal was forced is dialed even while it is silent.
 *
 * A notice is one node's word.  It raises alarms and never changes what this
 * node serves (docs/internals/adr/0067). */
#include "node/core/node.h"
#include "node/core/peers.h"
#include "node/core/self.h"
#include "node/raft/removed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/metrics.h"
#include "ca/model/heirs.h"

#define RUNBOOK "docs/runbooks/divergence-and-split-brain.md"
#define LAST_CRL_MS 3000 /* covers CA_CRL_EVERY_MS and a change of leader */

/* ---- Who was removed ---- */

/* A row that is not watched may name a peer, which must stay one. */
static void unwatch(struct node *n, struct removed_node *r)
{
	if (r->watched && peers_find(n, r->id) == NULL)
		mesh_peer_remove(n->mesh, r->id);
	*r = (struct removed_node){.id = r->id,
	    .index = r->index,
	    .time_ms = r->time_ms,
	    .read_ms = r->read_ms,
	    .forced = r->forced};
}

static void add(
    struct node *n, uint64_t id, const struct ca_trust_entry *t, bool forced)
{
	struct removed *all = &n->removed;

	if (all->nodes_n == REMOVED_MAX) {
		unwatch(n, &all->nodes[0]);
		memmove(all->nodes, all->nodes + 1,
		    --all->nodes_n * sizeof(all->nodes[0]));
	}
	all->nodes[all->nodes_n++] = (struct removed_node){.id = id,
	    .index = t->index,
	    .time_ms = t->time_ms,
	    .read_ms = clock_mono_ms(),
	    .forced = forced};
}

/* False: memory is short, and the entry is read again later. */
static bool read_entry(
    struct node *n, const struct ca_trust_entry *t, struct ca_entry *en)
{
	struct wire_memory *mem = NULL;
	enum code rc = wire_entry_decode(t->raw, en, &mem, NULL);
	bool is_admin = rc == E_OK && en->kind == CA_ADMIN;

	for (size_t i = 0; is_admin && i < en->u.admin.commands_n; i++) {
		const struct ca_admin *c = &en->u.admin.commands[i];
		uint64_t id = ca_removed_by(c);

		if (id != 0 && id != n->id)
			add(n, id, t, c->force || c->kind == CA_ADMIN_RESTORE);
	}
	wire_free(mem);
	return rc != E_NOMEM;
}

/* The view has neither the order of removals nor whether they were forced. */
static void read_removals(struct node *n)
{
	uint64_t *upto = &n->removed.read_upto;
	struct ca_trust_entry t;
	struct ca_entry *en;

	if (*upto >= n->view->trust_index ||
	    (en = calloc(1, sizeof(*en))) == NULL)
		return;
	while (*upto < n->view->trust_index &&
	       ca_trust_next(n->ca, *upto, &t, NULL) == E_OK &&
	       read_entry(n, &t, en))
		*upto = t.index;
	free(en);
}

/* A replacement often has the old address, and would log our notices as
 * rejected messages. */
static bool is_reused(const struct ca_view *v, struct span address)
{
	for (size_t i = 0; i < v->nodes_n; i++)
		if (!v->nodes[i].removed &&
		    span_eq(v->nodes[i].mesh_address, address))
			return true;
	return false;
}

static void watch(struct node *n, struct removed_node *r)
{
	const struct ca_node *one = ca_view_node(n->view, r->id);
	bool dial;

	/* A node that is still leaving is a peer like any other. */
	if (one == NULL || !one->removed || peers_find(n, r->id) != NULL ||
	    peers_shunned(n, r->id)) {
		unwatch(n, r);
		return;
	}
	dial =
	    (r->forced || r->running) && !is_reused(n->view, one->mesh_address);
	/* After an error it is as it was, and removed_run tries again. */
	if (mesh_former_set(n->mesh, r->id, one->mesh_key,
		dial ? one->mesh_address : SPAN_EMPTY, NULL) == E_OK)
		r->watched = true;
}

void removed_sync(struct node *n)
{
	read_removals(n);
	for (size_t i = 0; i < n->removed.nodes_n; i++)
		watch(n, &n->removed.nodes[i]);
}

/* ---- The last completeness statement ---- */

static const struct removed_node *find(const struct node *n, uint64_t id)
{
	for (size_t i = 0; i < n->removed.nodes_n; i++)
		if (n->removed.nodes[i].id == id)
			return &n->removed.nodes[i];
	return NULL;
}

uint64_t removed_at(const struct node *n, uint64_t id)
{
	const struct removed_node *r = find(n, id);

	return r != NULL ? r->index : UINT64_MAX;
}

uint64_t removed_ms(const struct node *n, uint64_t id)
{
	const struct removed_node *r = find(n, id);

	return r != NULL ? r->time_ms : 0;
}

/* NULL also below level 8, where a removed node makes no statement. */
static const struct removed_node *removal_of(const struct node *n, uint64_t id)
{
	return n->view->level < CA_LEVEL_1_2 ? NULL : find(n, id);
}

bool removed_is_complete(const struct node *n, uint64_t id)
{
	const struct removed_node *r = removal_of(n, id);

	return r != NULL && ca_complete_after(n->view, id, r->index);
}

uint64_t removed_awaits_crl(struct node *n, uint64_t id)
{
	const struct removed_node *r = removal_of(n, id);
	const struct peer *p = peers_find(n, id);
	uint64_t now = clock_mono_ms();

	if (r == NULL || now - r->read_ms >= LAST_CRL_MS ||
	    ca_offline_window_s(n->view, id) == 0 || removed_is_complete(n, id))
		return 0;
	if (p == NULL || now - p->heard_ms >= NODE_SILENT_MS ||
	    peers_shunned(n, id))
		return 0;
	return r->index;
}

/* ---- What is heard ---- */

static bool is_recent(uint64_t ms, uint64_t now_ms)
{
	return ms != 0 && now_ms - ms < REMOVED_SILENT_MS;
}

static void read_note(struct removed_node *r, const struct mesh_note *note)
{
	struct wire_memory *mem = NULL;
	struct wire_mesh w;

	if (note->heard_ms > r->said_ms &&
	    wire_mesh_decode(span_of(note->bytes, note->len), &w, &mem, NULL) ==
		E_OK &&
	    w.kind == WIRE_REMOVAL) {
		r->said = w.u.removal;
		r->said_ms = note->heard_ms;
	}
	wire_free(mem);
}

static void listen_to(struct node *n, struct removed_node *r)
{
	struct mesh_peer_status link;
	bool was = r->running;

	(void)mesh_peer_status(n->mesh, r->id, &link);
	r->running = is_recent(link.heard_ms, clock_mono_ms());
	read_note(r, &link.note);
	if (!r->running || !is_recent(r->said_ms, link.heard_ms))
		r->said = (struct wire_removal){0};
	if (r->running != was)
		log_event(
		    was ? EV_removed_node_silent : EV_removed_node_running,
		    "id=%llu", (unsigned long long)r->id);
}

void removed_hear(struct peer *p, const struct wire_removal *r)
{
	if (r->recipient_removed)
		p->removed_ms = clock_mono_ms();
}

bool removed_each_other(const struct removed_node *r)
{
	return r->said.recipient_removed && !r->said.sender_removed;
}

/* One of the nodes that say they removed this one; 0: none does. */
static uint64_t first_teller(const struct node *n)
{
	for (size_t i = 0; i < n->peers_n; i++)
		if (peers_removed_self(&n->peers[i]))
			return n->peers[i].id;
	return 0;
}

/* ---- What follows from it ---- */

static bool knows_removal(const struct node *n)
{
	const struct ca_node *self = node_self(n);

	return self != NULL && self->removed;
}

/* A follower that merely missed its removal has lost its leader by then. */
static bool goes_on_regardless(const struct node *n)
{
	uint64_t since_ms = n->removed.told_since_ms;

	return since_ms != 0 && n->leader != 0 && !knows_removal(n) &&
	       clock_mono_ms() - since_ms >
		   NODE_SILENT_MS + 2 * n->datadir.config.election_ms;
}

static bool is_other_side(const struct node *n, const struct removed_node *r)
{
	return !knows_removal(n) && !r->said.sender_removed &&
	       (r->said.recipient_removed || r->said.quorum);
}

static void note_told(struct node *n)
{
	uint64_t by = first_teller(n);

	if (by != 0 && n->removed.told_since_ms == 0) {
		n->removed.told_since_ms = clock_mono_ms();
		log_event(EV_told_removed, "peer=%llu", (unsigned long long)by);
	} else if (by == 0) {
		n->removed.told_since_ms = 0;
	}
}

static void note_split(struct node *n)
{
	uint64_t other = goes_on_regardless(n) ? first_teller(n) : 0;

	for (size_t i = 0; i < n->removed.nodes_n && other == 0; i++)
		if (is_other_side(n, &n->removed.nodes[i]))
			other = n->removed.nodes[i].id;
	if (other != 0 && !n->removed.split)
		log_event(
		    EV_split_brain, "other=%llu", (unsigned long long)other);
	n->removed.split = other != 0;
}

bool removed_split(const struct node *n)
{
	return n->removed.split || n->diverged.forked != 0;
}

static void tell(struct node *n, uint64_t to, bool recipient_removed)
{
	const struct wire_mesh w = {.kind = WIRE_REMOVAL,
	    .u.removal = {.recipient_removed = recipient_removed,
		.sender_removed = knows_removal(n),
		.quorum = goes_on_regardless(n)}};

	(void)peers_tell(n, to, MESH_MESSAGES, &w);
}

void removed_run(struct node *n)
{
	size_t running = 0, tellers = 0;

	if (n->view == NULL)
		return;
	for (size_t i = 0; i < n->removed.nodes_n; i++)
		if (n->removed.nodes[i].watched)
			listen_to(n, &n->removed.nodes[i]);
	removed_sync(n);
	note_told(n);
	note_split(n);
	for (size_t i = 0; i < n->removed.nodes_n; i++) {
		const struct removed_node *r = &n->removed.nodes[i];
		struct mesh_peer_status link;

		running += r->running;
		tellers += removed_each_other(r);
		/* Or each notice to a dead node would count as dropped. */
		if (r->watched && mesh_peer_status(n->mesh, r->id, &link) &&
		    link.connected[MESH_MESSAGES])
			tell(n, r->id, true);
	}
	for (size_t i = 0; i < n->peers_n; i++) {
		if (!peers_removed_self(&n->peers[i]))
			continue;
		tellers++;
		tell(n, n->peers[i].id, false);
	}
	metric_set(M_removed_running, running);
	metric_set(M_removed_by, tellers);
	metric_set(M_split_brain, removed_split(n));
}

/* ---- Alarms ---- */

static struct span cluster_of(const struct node *n, uint64_t id)
{
	const struct ca_node *one =
	    n->view == NULL ? NULL : ca_view_node(n->view, id);

	return one == NULL ? span_str("unknown cluster") : one->cluster;
}

bool removed_told(const struct node *n, char *why, size_t size)
{
	uint64_t by = first_teller(n);
	struct span cluster = cluster_of(n, by);

	if (by == 0 || knows_removal(n))
		return false;
	if (goes_on_regardless(n))
		snprintf(why, size,
		    "split brain: node %llu (%.*s) says that it removed this "
		    "node, which still has a quorum of its own: stop one side "
		    "(" RUNBOOK ")",
		    (unsigned long long)by, SPAN_ARG(cluster));
	else
		snprintf(why, size,
		    "node %llu (%.*s) says that this node was removed: if "
		    "`quorate member list` there agrees, stop this node",
		    (unsigned long long)by, SPAN_ARG(cluster));
	return true;
}

static const char *running_means(const struct removed_node *r)
{
	if (r->said.sender_removed)
		return "it issues nothing, but its CRLs are out of date: stop "
		       "it";
	if (r->said.quorum)
		return "it has a quorum of its own, and revocations do not "
		       "reach it: stop one side (" RUNBOOK ")";
	return "it may still issue, and revocations do not reach it: stop it "
	       "(" RUNBOOK ")";
}

bool removed_alarm(const struct node *n, size_t i, char *why, size_t size)
{
	const struct removed_node *r = &n->removed.nodes[i];
	struct span cluster = cluster_of(n, r->id);

	if (!r->running)
		return false;
	if (is_other_side(n, r) && removed_each_other(r))
		snprintf(why, size,
		    "split brain: node %llu (%.*s) and this node have removed "
		    "each other, and revocations on one side do not reach the "
		    "other: stop one side (" RUNBOOK ")",
		    (unsigned long long)r->id, SPAN_ARG(cluster));
	else
		snprintf(why, size,
		    "%snode %llu (%.*s) was removed but is still running; %s",
		    is_other_side(n, r) ? "split brain: " : "",
		    (unsigned long long)r->id, SPAN_ARG(cluster),
		    running_means(r));
	return true;
}
