/* mesh.c -- the owner's side: peers, what is sent, and what has arrived.
 *
 * Three kinds of threads meet here.  The owner seals, and hands frames to a
 * lane (link.c).  Two threads of our own, one for each channel, take
 * connections, open what comes and queue it (inlet.c, receive.c).  nng's
 * threads call back when something was written or a connection broke.
 *
 * A peer that dies breaks its lanes: what was queued for it is dropped, the
 * owner gets an event, and the lane dials on until the peer is removed.  At the
 * end the receiving threads are joined first, then the lanes are closed, each
 * when its callbacks are at rest. */
#include "mesh/mesh.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/metrics.h"
#include "mesh/internal.h"

#define FRAME_LEN_LEN 8

void mesh_signal(struct mesh *m)
{
	if (m->signalled)
		return;
	m->signalled = eventfd_write(m->event_fd, 1) == 0;
}

struct peer *mesh_peer_find(const struct mesh *m, uint64_t id)
{
	for (size_t i = 0; i < m->peers_n; i++)
		if (m->peers[i]->id == id)
			return m->peers[i];
	return NULL;
}

enum code mesh_nng_error(struct err *e, int rv, const char *what)
{
	enum code rc = E_IO;

	if (rv == NNG_ENOMEM)
		rc = E_NOMEM;
	else if (rv == NNG_EADDRINUSE || rv == NNG_EADDRINVAL ||
		 rv == NNG_EPERM)
		rc = E_CONFLICT;
	else if (rv == NNG_EINVAL)
		rc = E_INVAL;
	return err_set(e, rc, "%s: %s", what, nng_strerror(rv));
}

/* ---- Start and stop ---- */

static size_t or_default(size_t v, size_t dflt)
{
	return v == 0 ? dflt : v;
}

/* NULL if memory is short. */
static struct mesh *mesh_new(const struct mesh_config *c)
{
	struct mesh *m = calloc(1, sizeof(*m));

	if (m == NULL)
		return NULL;
	m->event_fd = -1;
	m->boot = random_u64();
	m->self_id = c->self;
	m->payload_max[MESH_MESSAGES] =
	    or_default(c->message_max, MESH_MESSAGE_MAX_DEFAULT);
	m->payload_max[MESH_SNAPSHOTS] =
	    or_default(c->chunk_max, MESH_CHUNK_MAX_DEFAULT);
	m->queue_count = or_default(c->queue_count, MESH_QUEUE_COUNT_DEFAULT);
	m->queue_bytes = or_default(c->queue_bytes, MESH_QUEUE_BYTES_DEFAULT);
	for (int i = 0; i < MESH_CHANNELS; i++) {
		m->inlets[i].mesh = m;
		m->inlets[i].channel = (enum mesh_channel)i;
		m->inlets[i].last = &m->inlets[i].first;
		m->inlets[i].listen_fd = m->inlets[i].quit_fd = -1;
	}
	if (pthread_mutex_init(&m->lock, NULL) != 0) {
		free(m);
		return NULL;
	}
	pthread_mutex_init(&m->sending, NULL);
	return m;
}

static enum code inlets_start(
    struct mesh *m, const struct mesh_config *c, struct err *e)
{
	enum code rc;

	for (int i = 0; i < MESH_CHANNELS; i++)
		if ((rc = mesh_inlet_open(&m->inlets[i], c->listen_ip, c->port,
			 m->payload_max[i], e)) != E_OK)
			return rc;
	for (int i = 0; i < MESH_CHANNELS; i++)
		if ((rc = mesh_inlet_start(&m->inlets[i], e)) != E_OK)
			return rc;
	return E_OK;
}

enum code mesh_start(
    struct mesh **out, const struct mesh_config *c, struct err *e)
{
	struct mesh *m = NULL;
	sigset_t all, before;
	enum code rc;

	if (sodium_init() < 0)
		return err_set(e, E_INTERNAL, "cannot initialize libsodium");
	if (c->port == 0 || c->port == UINT16_MAX || c->listen_ip == NULL ||
	    c->self == 0)
		return err_set(e, E_INVAL,
		    "the peer transport needs an address and a node ID");
	if ((m = mesh_new(c)) == NULL)
		return err_nomem(e);
	/* our threads and nng's leave signals to the others */
	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &before);
	rc = mesh_self_make(&m->self, c->secret, c->public, c->trust_domain, e);
	if (rc != E_OK)
		goto out;
	m->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (m->event_fd < 0) {
		rc = err_set(e, E_IO, "cannot create an eventfd");
		goto out;
	}
	if ((rc = inlets_start(m, c, e)) != E_OK)
		goto out;
	*out = m;
	m = NULL;
out:
	mesh_stop(m);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return rc;
}

static void peer_free(struct peer *p)
{
	if (p != NULL)
		sodium_memzero(&p->keys, sizeof(p->keys));
	free(p);
}

void mesh_stop(struct mesh *m)
{
	if (m == NULL)
		return;
	for (int i = 0; i < MESH_CHANNELS; i++)
		mesh_inlet_stop(&m->inlets[i]);
	while (m->links != NULL)
		mesh_link_close(m->links);
	for (size_t i = 0; i < m->peers_n; i++)
		peer_free(m->peers[i]);
	if (m->event_fd >= 0)
		close(m->event_fd);
	pthread_mutex_destroy(&m->lock);
	pthread_mutex_destroy(&m->sending);
	sodium_memzero(&m->self, sizeof(m->self));
	free(m);
}

/* ---- Peers ---- */

/* A peer with its keys, in no table yet; NULL: *rc says why not. */
static struct peer *peer_new(struct mesh *m, uint64_t id,
    const uint8_t public[MESH_KEY_LEN], enum code *rc, struct err *e)
{
	struct peer *p = calloc(1, sizeof(*p));

	if (p == NULL) {
		*rc = err_nomem(e);
		return NULL;
	}
	p->id = id;
	memcpy(p->public, public, MESH_KEY_LEN);
	*rc = mesh_keys_make(&p->keys, &m->self, public, e);
	if (*rc != E_OK) {
		peer_free(p);
		return NULL;
	}
	return p;
}

/* Put p where old is (NULL: at the end). */
static void peer_install(struct mesh *m, struct peer *old, struct peer *p)
{
	size_t i = 0;

	pthread_mutex_lock(&m->lock);
	while (i < m->peers_n && m->peers[i] != old)
		i++;
	m->peers[i] = p;
	if (i == m->peers_n)
		m->peers_n++;
	pthread_mutex_unlock(&m->lock);
}

static bool same_address(const struct peer *p, struct span address)
{
	return p->link != NULL ? span_eq_str(address, p->link->address)
			       : address.len == 0;
}

static enum code peer_redial(struct mesh *m, struct peer *p,
    struct span address, bool former, struct err *e)
{
	struct link *l = NULL;
	enum code rc;

	if (same_address(p, address) &&
	    (p->link == NULL || p->link->former == former))
		return E_OK;
	if (address.len > 0 &&
	    (rc = mesh_link_open(m, p->id, address, former, &l, e)) != E_OK)
		return rc;
	mesh_link_close(p->link);
	p->link = l;
	return E_OK;
}

static void peer_set_kind(struct mesh *m, struct peer *p, bool former)
{
	if (p->former == former)
		return;
	pthread_mutex_lock(&m->lock);
	p->former = former;
	p->heard_ms = 0;
	p->note = (struct mesh_note){0};
	pthread_mutex_unlock(&m->lock);
}

static enum code peer_set(struct mesh *m, uint64_t id,
    const uint8_t public[MESH_KEY_LEN], struct span address, bool former,
    struct err *e)
{
	struct peer *old = mesh_peer_find(m, id), *p = old;
	enum code rc;

	if (id == 0)
		return err_set(e, E_INVAL, "a peer needs a node ID");
	if (address.len > 0 && (rc = mesh_address_check(address, e)) != E_OK)
		return rc;
	if (old == NULL && m->peers_n >= MESH_PEERS_MAX)
		return err_set(
		    e, E_EXHAUSTED, "more than %u peers", MESH_PEERS_MAX);
	/* Whose key changes is a new peer: windows and silence start over. */
	if ((old == NULL || memcmp(old->public, public, MESH_KEY_LEN) != 0) &&
	    (p = peer_new(m, id, public, &rc, e)) == NULL)
		return rc;
	if (p != old && old != NULL)
		p->link = old->link;
	rc = peer_redial(m, p, address, former, e);
	if (rc == E_OK)
		peer_set_kind(m, p, former);
	if (p == old)
		return rc;
	if (rc == E_OK)
		peer_install(m, old, p);
	peer_free(rc == E_OK ? old : p);
	return rc;
}

enum code mesh_peer_set(struct mesh *m, uint64_t id,
    const uint8_t public[MESH_KEY_LEN], struct span address, struct err *e)
{
	enum code rc;

	pthread_mutex_lock(&m->sending);
	rc = peer_set(m, id, public, address, false, e);
	pthread_mutex_unlock(&m->sending);
	return rc;
}

enum code mesh_former_set(struct mesh *m, uint64_t id,
    const uint8_t public[MESH_KEY_LEN], struct span address, struct err *e)
{
	enum code rc;

	pthread_mutex_lock(&m->sending);
	rc = peer_set(m, id, public, address, true, e);
	pthread_mutex_unlock(&m->sending);
	return rc;
}

void mesh_peer_remove(struct mesh *m, uint64_t id)
{
	struct peer *p = NULL;

	pthread_mutex_lock(&m->sending);
	pthread_mutex_lock(&m->lock);
	for (size_t i = 0; i < m->peers_n && p == NULL; i++)
		if (m->peers[i]->id == id) {
			p = m->peers[i];
			m->peers[i] = m->peers[--m->peers_n];
		}
	pthread_mutex_unlock(&m->lock);
	pthread_mutex_unlock(&m->sending);
	if (p == NULL)
		return;
	mesh_link_close(p->link);
	peer_free(p);
}

/* ---- Sending ---- */

static enum code seal_and_send(struct mesh *m, const struct peer *p,
    enum mesh_channel channel, struct span payload, uint64_t heard_ms)
{
	struct seal_header h = {.channel = (uint8_t)channel,
	    .from = m->self_id,
	    .to = p->id,
	    .boot = m->boot,
	    .counter = ++m->counter};
	struct frame f = {.len = FRAME_LEN_LEN + SEAL_OVERHEAD + payload.len};
	uint8_t nonce[SEAL_NONCE_LEN];

	f.p = malloc(f.len);
	if (f.p == NULL)
		return E_NOMEM;
	random_bytes(nonce, sizeof(nonce));
	put_u64be(f.p, f.len - FRAME_LEN_LEN);
	mesh_seal(f.p + FRAME_LEN_LEN, &m->self, &p->keys, &h, nonce, payload);
	return mesh_lane_send(&p->link->lanes[channel], f, heard_ms);
}

/* The first thing on a connection is an empty message: who has shown no key may
 * send nothing long.  False: there is no connection. */
static bool show_key(struct mesh *m, const struct peer *p,
    enum mesh_channel channel, uint64_t *heard_ms)
{
	struct lane *lane = &p->link->lanes[channel];
	bool up, show, stuck;

	pthread_mutex_lock(&m->lock);
	up = lane->up;
	show = up && !lane->shown;
	stuck = !up && lane->sending;
	lane->shown = up;
	*heard_ms = p->heard_ms;
	pthread_mutex_unlock(&m->lock);
	/* A send that began just after its stream was closed holds up the next
	 * dial until its timeout, which nng measures by the time of day. */
	if (stuck)
		nng_aio_cancel(lane->out);
	if (show && seal_and_send(m, p, channel, SPAN_EMPTY, *heard_ms) != E_OK)
		return false;
	return up;
}

static enum code send_to(
    struct mesh *m, uint64_t to, enum mesh_channel channel, struct span payload)
{
	const struct peer *p = mesh_peer_find(m, to);
	uint64_t heard_ms;

	if (p == NULL)
		return E_NOTFOUND;
	if (payload.len == 0 || payload.len > m->payload_max[channel])
		return E_INVAL;
	if (p->link == NULL || !show_key(m, p, channel, &heard_ms))
		return E_UNAVAILABLE;
	return seal_and_send(m, p, channel, payload, heard_ms);
}

enum code mesh_send(
    struct mesh *m, uint64_t to, enum mesh_channel channel, struct span payload)
{
	enum code rc;

	pthread_mutex_lock(&m->sending);
	rc = send_to(m, to, channel, payload);
	pthread_mutex_unlock(&m->sending);
	metric_inc(rc == E_OK ? M_mesh_sent : M_mesh_dropped);
	pthread_mutex_lock(&m->lock);
	if (rc == E_OK)
		m->stats.sent++;
	else
		m->stats.send_dropped++;
	pthread_mutex_unlock(&m->lock);
	return rc;
}

/* ---- Receiving ---- */

int mesh_fd(const struct mesh *m)
{
	return m->event_fd;
}

static bool lane_event(struct lane *lane, struct mesh_event *out)
{
	*out = (struct mesh_event){
	    .channel = lane->channel, .peer = lane->link->peer};
	if (lane->told_down) {
		out->kind = MESH_UNREACHABLE;
		lane->told_down = false;
	} else if (lane->told_gone) {
		out->kind = MESH_GONE;
		lane->told_gone = false;
	} else if (lane->told_up) {
		out->kind = MESH_REACHABLE;
		lane->told_up = false;
	} else {
		return false;
	}
	return true;
}

/* With the lock held. */
static bool link_event(struct mesh *m, struct mesh_event *out)
{
	if (!m->link_events)
		return false;
	for (struct link *l = m->links; l != NULL; l = l->next)
		for (int c = 0; c < MESH_CHANNELS && !l->former; c++)
			if (lane_event(&l->lanes[c], out))
				return true;
	m->link_events = false;
	return false;
}

/* With the lock held: the oldest message of the channel, or NULL. */
static struct item *dequeue(struct inlet *in)
{
	struct item *it = in->first;
	struct peer *p;

	if (it == NULL)
		return NULL;
	p = mesh_peer_find(in->mesh, it->peer);
	/* One that was removed and came back has counted nothing of it. */
	if (p != NULL && p->queued[in->channel].count > 0 &&
	    p->queued[in->channel].bytes >= it->payload.len) {
		p->queued[in->channel].count--;
		p->queued[in->channel].bytes -= it->payload.len;
	}
	in->first = it->next;
	if (in->first == NULL)
		in->last = &in->first;
	in->count--;
	in->bytes -= it->payload.len;
	return it;
}

/* Or the peer would hang up, where there is nothing to say. */
static void greet(struct mesh *m, uint64_t peer, enum mesh_channel channel)
{
	const struct peer *p = mesh_peer_find(m, peer);
	uint64_t heard_ms;

	pthread_mutex_lock(&m->sending);
	if (p != NULL && p->link != NULL)
		(void)show_key(m, p, channel, &heard_ms);
	pthread_mutex_unlock(&m->sending);
}

bool mesh_receive(struct mesh *m, struct mesh_event *out)
{
	struct item *it = NULL;
	eventfd_t drained;
	bool got;

	pthread_mutex_lock(&m->lock);
	got = link_event(m, out);
	for (int c = 0; c < MESH_CHANNELS && !got && it == NULL; c++)
		if ((it = dequeue(&m->inlets[c])) != NULL)
			*out = (struct mesh_event){.kind = MESH_MESSAGE,
			    .channel = (enum mesh_channel)c,
			    .peer = it->peer,
			    .payload = it->payload};
	if (!got && it == NULL && m->signalled)
		m->signalled = eventfd_read(m->event_fd, &drained) != 0;
	pthread_mutex_unlock(&m->lock);
	if (got && out->kind == MESH_REACHABLE)
		greet(m, out->peer, out->channel);
	got = got || it != NULL;
	free(it);
	return got;
}

/* ---- Watching ---- */

bool mesh_peer_status(struct mesh *m, uint64_t id, struct mesh_peer_status *out)
{
	const struct peer *p;

	pthread_mutex_lock(&m->lock);
	p = mesh_peer_find(m, id);
	*out = (struct mesh_peer_status){0};
	if (p != NULL) {
		out->heard_ms = p->heard_ms;
		out->note = p->note;
		out->twins = p->twins;
		if (p->link != NULL)
			memcpy(out->reached, p->link->lanes[MESH_MESSAGES].reached,
			    sizeof(out->reached));
		for (int c = 0; c < MESH_CHANNELS && p->link != NULL; c++)
			out->connected[c] = p->link->lanes[c].up;
		if (p->link != NULL)
			snprintf(out->fault, sizeof(out->fault), "%s",
			    mesh_lane_fault(&p->link->lanes[MESH_MESSAGES]));
	}
	pthread_mutex_unlock(&m->lock);
	return p != NULL;
}

void mesh_clock_set(struct mesh *m)
{
	for (struct link *l = m->links; l != NULL; l = l->next)
		for (int c = 0; c < MESH_CHANNELS; c++)
			if (l->lanes[c].link != NULL)
				mesh_lane_hurry(&l->lanes[c]);
}

void mesh_stats(struct mesh *m, struct mesh_stats *out)
{

	pthread_mutex_lock(&m->lock);
	*out = m->stats;
	pthread_mutex_unlock(&m->lock);
}
