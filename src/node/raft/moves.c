/* moves.c -- Keeps operators' changes of address until the log has them.
 *
 * Nodes that dial each other's former addresses have no quorum, and so cannot
 * log the new ones.  Each node therefore takes a signed SetAddress as a hint:
 * it writes it to disk, dials that address, and passes it on.  A leader
 * proposes it.  A hint changes only where messages go.  They are still sealed
 * to the peer key in the log, and Raft's configuration does not change.
 *
 * For each node the highest revision wins, whether it comes from the view, a
 * hint or peers.json.  The last one matters while a node replays old entries,
 * which name addresses that its peers have left. */
#include "node/raft/moves.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "ca/apply/address.h"
#include "ca/apply/rebase.h"
#include "datadir/address.h"
#include "node/core/node.h"
#include "node/raft/talk.h"

#define DISTRUST_MS 1000 /* of a peer's hints, after one that does not hold */
#define RETRY_MS 1000
#define RETRY_REFUSED_MS 60000

struct move {
	uint64_t node, revision;
	struct span mesh_address; /* borrows from env, or from datadir.peers */
	/* Of a hint; empty and zeroes if the address is from peers.json. */
	struct buf signed_msg;
	struct ca_envelope env;
	struct wire_memory *mem;
	uint64_t propose_ms; /* not before then */
};

struct moves {
	struct move list[MESH_PEERS_MAX];
	size_t n;
	uint64_t checked_index; /* the view's trust_index, at the last check */
	uint64_t proposed;      /* the node whose hint is under way; or 0 */
	struct buf own;         /* this node's last SetAddress in the log, */
	uint64_t own_index;     /* as Signed bytes, and its index */
};

/* ---- The list ---- */

static struct move *find(const struct node *n, uint64_t id)
{
	for (size_t i = 0; n->moves != NULL && i < n->moves->n; i++)
		if (n->moves->list[i].node == id)
			return &n->moves->list[i];
	return NULL;
}

static bool is_hint(const struct move *m)
{
	return m->signed_msg.len > 0;
}

static void move_free(struct move *m)
{
	wire_free(m->mem);
	buf_free(&m->signed_msg);
}

/* *m is to be freed, also after an error. */
static enum code move_read(struct move *m, struct span msg, struct err *e)
{
	const struct ca_address *a;
	enum code rc;

	*m = (struct move){0};
	if (!buf_add_span(&m->signed_msg, msg))
		return err_nomem(e);
	rc =
	    wire_envelope_decode(buf_span(&m->signed_msg), &m->env, &m->mem, e);
	if (rc != E_OK)
		return rc;
	if ((a = ca_address_in(&m->env)) == NULL)
		return err_set(
		    e, E_INVAL, "the request is not a change of address");
	m->node = a->node;
	m->revision = a->revision;
	m->mesh_address = a->mesh_address;
	return E_OK;
}

/* Takes what *m owns, in place of the node's earlier one. */
static enum code hold(struct node *n, struct move *m, struct err *e)
{
	struct move *to = find(n, m->node);

	if (to != NULL)
		move_free(to);
	else if (n->moves->n < MESH_PEERS_MAX)
		to = &n->moves->list[n->moves->n++];
	else
		return err_set(e, E_EXHAUSTED,
		    "this node already holds %d changes of address",
		    MESH_PEERS_MAX);
	*to = *m;
	*m = (struct move){0};
	return E_OK;
}

static const char *file_of(char name[48], uint64_t id)
{
	(void)snprintf(name, 48, DATADIR_ADDRESS, (unsigned long long)id);
	return name;
}

/* A file that stays is dropped again after the next start. */
static void drop(struct node *n, struct move *m)
{
	char name[48];

	if (is_hint(m))
		(void)!datadir_drop(n->dir, file_of(name, m->node), NULL);
	move_free(m);
	*m = n->moves->list[--n->moves->n];
}

struct span moves_dial(
    const struct node *n, uint64_t id, struct span logged, uint64_t revision)
{
	const struct move *m = find(n, id);

	return m != NULL && m->revision > revision ? m->mesh_address : logged;
}

bool moves_has(const struct node *n, uint64_t id)
{
	return find(n, id) != NULL;
}

void moves_review(struct node *n)
{
	for (size_t i = n->moves->n; i-- > 0;) {
		struct move *m = &n->moves->list[i];
		const struct ca_node *one = ca_view_node(n->view, m->node);

		if (one != NULL &&
		    (one->removed || one->moved.revision >= m->revision))
			drop(n, m);
	}
}

/* ---- Start ---- */

/* It was checked before it was written, and moves_run checks it again. */
static void load_hint(struct node *n, uint64_t id)
{
	const struct move *had = find(n, id);
	struct buf kept = {0};
	struct move m = {0};
	struct err e = {0};
	char name[48];
	enum code rc = datadir_get(n->dir, file_of(name, id), &kept, &e);

	if (rc == E_OK)
		rc = move_read(&m, buf_span(&kept), &e);
	if (rc == E_OK && m.node != id)
		rc = err_set(&e, E_CORRUPT, "%s is about another node", name);
	if (rc == E_OK && (had == NULL || had->revision < m.revision))
		rc = hold(n, &m, &e);
	if (rc != E_OK && rc != E_NOTFOUND)
		log_event(EV_address_hint_lost, "id=%llu why=\"%s\"",
		    (unsigned long long)id, e.text);
	move_free(&m);
	buf_free(&kept);
}

enum code moves_start(struct node *n, struct err *e)
{
	if ((n->moves = calloc(1, sizeof(*n->moves))) == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < n->datadir.peers_n; i++) {
		const struct datadir_peer *p = &n->datadir.peers[i];
		struct move m = {.node = p->id,
		    .revision = datadir_peer_revision(n->dir, p->id),
		    .mesh_address = span_str(p->mesh_address)};

		if (m.revision != 0)
			(void)hold(n, &m, NULL);
		if (n->view == NULL || ca_view_node(n->view, p->id) == NULL)
			load_hint(n, p->id);
	}
	for (size_t i = 0; n->view != NULL && i < n->view->nodes_n; i++)
		load_hint(n, n->view->nodes[i].id);
	return E_OK;
}

void moves_close(struct node *n)
{
	if (n->moves == NULL)
		return;
	for (size_t i = 0; i < n->moves->n; i++)
		move_free(&n->moves->list[i]);
	buf_free(&n->moves->own);
	free(n->moves);
	n->moves = NULL;
}

/* ---- Taking a hint ---- */

static uint64_t newest_revision(const struct node *n, uint64_t id)
{
	const struct ca_node *one = ca_view_node(n->view, id);
	const struct move *m = find(n, id);

	return m != NULL ? m->revision : one != NULL ? one->moved.revision : 0;
}

static bool is_expired(const struct move *m)
{
	return m->env.expires_ms < clock_unix_ms();
}

/* If the disk fails, the hint is used all the same. */
static enum code take(struct node *n, struct move *m, struct err *e)
{
	uint64_t id = m->node;
	struct err disk = {0};
	char name[48];
	enum code rc = hold(n, m, e);

	if (rc != E_OK)
		return rc;
	m = find(n, id);
	assert(m != NULL);
	rc = datadir_put(
	    n->dir, file_of(name, id), buf_span(&m->signed_msg), 0644, &disk);
	log_event(EV_address_hint, "id=%llu address=%.*s revision=%llu",
	    (unsigned long long)id, SPAN_ARG(m->mesh_address),
	    (unsigned long long)m->revision);
	talk_sync(n);
	if (rc == E_OK)
		return E_OK;
	log_event(EV_address_hint_lost, "id=%llu why=\"%s\"",
	    (unsigned long long)id, disk.text);
	return err_set(e, rc,
	    "this node uses the new address, but only until it restarts: %s",
	    disk.text);
}

/* An expired command may be one that operators signed and then abandoned.  So
 * only the node that it is about may still pass it on. */
void moves_hear(struct node *n, struct peer *p, struct span signed_msg)
{
	uint64_t now = clock_mono_ms();
	struct err e = {0};
	struct move m;
	enum code rc;

	if (signed_msg.len == 0 || n->view == NULL ||
	    (p->no_move_ms != 0 && now - p->no_move_ms < DISTRUST_MS))
		return;
	rc = move_read(&m, signed_msg, &e);
	if (rc == E_OK && m.revision > newest_revision(n, m.node) &&
	    (m.node == p->id || !is_expired(&m)) &&
	    (rc = ca_address_hint_check(
		 n->ca, n->view, &m.env, clock_unix_ms(), &e)) == E_OK)
		(void)take(n, &m, NULL);
	if (rc != E_OK) {
		p->no_move_ms = now;
		log_event(EV_address_hint_refused, "from=%llu why=\"%s\"",
		    (unsigned long long)p->id, e.text);
	}
	move_free(&m);
}

static enum code check_order(
    const struct node *n, const struct move *m, struct err *e)
{
	enum code rc =
	    ca_address_hint_check(n->ca, n->view, &m->env, clock_unix_ms(), e);

	if (rc != E_OK)
		return rc;
	if (is_expired(m))
		return err_set(e, E_CONFLICT,
		    "the command has expired; sign it again, and compare this "
		    "machine's clock with the nodes'");
	if (m->revision <= newest_revision(n, m->node))
		return err_set(e, E_CONFLICT,
		    "this node already has a later change of the addresses of "
		    "node %llu; run the command again, and compare the "
		    "operators' clocks",
		    (unsigned long long)m->node);
	return E_OK;
}

/* The same command again is no error: a peer may have been faster. */
static bool is_known(const struct node *n, const struct move *m)
{
	const struct ca_node *one = ca_view_node(n->view, m->node);
	const struct move *had = find(n, m->node);
	struct ca_address logged;

	if (had != NULL)
		return is_hint(had) &&
		       span_eq(had->env.signed_bytes, m->env.signed_bytes);
	if (one == NULL || one->removed || m->revision == 0)
		return false;
	ca_address_of(&logged, one);
	return logged.revision == m->revision &&
	       ca_address_same(&logged, ca_address_in(&m->env));
}

static enum code order_run(struct node *n, void *arg, struct err *e)
{
	const struct span *signed_msg = arg;
	struct move m;
	enum code rc;

	if (n->mesh == NULL || n->view == NULL)
		return err_set(e, E_UNAVAILABLE,
		    "this node has not loaded the list of operators yet");
	rc = move_read(&m, *signed_msg, e);
	if (rc == E_OK && !is_known(n, &m) &&
	    (rc = check_order(n, &m, e)) == E_OK)
		rc = take(n, &m, e);
	move_free(&m);
	return rc;
}

enum code moves_order(void *ctx, struct span signed_msg, struct err *e)
{
	return inbox_call(ctx, order_run, &signed_msg, e);
}

/* ---- Passing it on ---- */

static enum code read_logged(
    struct node *n, uint64_t index, struct buf *out, struct err *e)
{
	struct ca_entry *en = malloc(sizeof(*en));
	struct wire_memory *mem = NULL;
	struct ca_trust_entry t = {0};
	enum code rc;

	if (en == NULL)
		return err_nomem(e);
	if ((rc = ca_trust_next(n->ca, index - 1, &t, e)) == E_OK)
		rc = wire_entry_decode(t.raw, en, &mem, e);
	if (rc == E_OK && en->kind == CA_ADMIN)
		rc = pki_envelope_encode(out, &en->u.admin, e);
	wire_free(mem);
	free(en);
	return rc;
}

/* This node's last SetAddress in the log; empty if there is none. */
static struct span own_logged(struct node *n)
{
	const struct ca_node *self = node_self(n);
	struct moves *all = n->moves;

	if (self == NULL || self->moved.revision == 0 || moves_has(n, n->id))
		return SPAN_EMPTY;
	if (all->own_index != self->moved.index) {
		buf_free(&all->own);
		if (read_logged(n, self->moved.index, &all->own, NULL) != E_OK)
			return SPAN_EMPTY;
		all->own_index = self->moved.index;
	}
	return buf_span(&all->own);
}

/* A silent peer may have been down when this node's move was logged, and cannot
 * get that entry without answering.  The choice is random: in a fixed order,
 * one hint that the peer refuses could hide the next for good. */
struct span moves_tell(struct node *n, const struct peer *p)
{
	bool silent = p->status_ms == 0 ||
		      clock_mono_ms() - p->status_ms >= NODE_SILENT_MS;
	struct span chosen = silent ? own_logged(n) : SPAN_EMPTY;
	size_t seen = chosen.len > 0;

	for (size_t i = 0; i < n->moves->n; i++) {
		const struct move *m = &n->moves->list[i];

		if (is_hint(m) && (m->node == n->id || !is_expired(m)) &&
		    random_u64() % ++seen == 0)
			chosen = buf_span(&m->signed_msg);
	}
	return chosen;
}

/* ---- Logging it ---- */

static bool may_commit(const struct node *n, const struct move *m)
{
	return is_hint(m) && !is_expired(m) &&
	       span_eq(ca_envelope_position(&m->env), ca_address_base(n->view));
}

const struct ca_address *moves_stranded(const struct node *n, uint64_t id)
{
	const struct move *m = find(n, id);

	return m != NULL && is_hint(m) && peers_confirm_current(n) &&
		       !may_commit(n, m)
		   ? ca_address_in(&m->env)
		   : NULL;
}

/* A hint ends with its signers' authority.  A node that is behind does not
 * judge that: it needs its hints to catch up. */
static void check_again(struct node *n)
{
	size_t had = n->moves->n;

	n->moves->checked_index = n->view->trust_index;
	for (size_t i = had; i-- > 0;) {
		struct move *m = &n->moves->list[i];
		struct err e = {0};

		if (!is_hint(m)) {
			/* After a recovery, its ID may go to another node. */
			if (n->role == RAFT_LEADER &&
			    ca_view_node(n->view, m->node) == NULL)
				drop(n, m);
		} else if (ca_address_hint_check(n->ca, n->view, &m->env,
			       clock_unix_ms(), &e) != E_OK) {
			log_event(EV_address_hint_lost, "id=%llu why=\"%s\"",
			    (unsigned long long)m->node, e.text);
			drop(n, m);
		}
	}
	if (n->moves->n != had)
		talk_sync(n);
}

static void on_logged(void *arg, const struct front_applied *r)
{
	struct node *n = arg;
	struct move *m = find(n, n->moves->proposed);

	n->moves->proposed = 0;
	if (m == NULL || r->code == E_OK)
		return;
	m->propose_ms =
	    clock_mono_ms() + (r->index != 0 ? RETRY_REFUSED_MS : RETRY_MS);
	log_event(EV_address_not_logged, "id=%llu code=%s why=\"%s\"",
	    (unsigned long long)m->node, code_name(r->code), r->why);
}

void moves_run(struct node *n)
{
	struct moves *all = n->moves;

	if (all == NULL || all->n == 0 || !peers_confirm_current(n))
		return;
	if (all->checked_index != n->view->trust_index)
		check_again(n);
	for (size_t i = 0; i < all->n && n->role == RAFT_LEADER; i++) {
		const struct move *m = &all->list[i];

		if (all->proposed != 0 || clock_mono_ms() < m->propose_ms ||
		    !may_commit(n, m))
			continue;
		all->proposed = m->node;
		proposals_admin(n, buf_span(&m->signed_msg), on_logged, n);
	}
}
