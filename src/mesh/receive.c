/* receive.c -- what arrives is opened and queued for the owner, on the inlets'
 * threads. */
#include "mesh/internal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/metrics.h"

#define REJECT_LOG_MS 10000

/* ---- What does not open ---- */

/* One line in ten seconds, with how many there were. */
void mesh_reject(struct mesh *m, uint64_t claimed, const char *why)
{
	uint64_t now = clock_mono_ms(), n = 0;

	metric_inc(M_mesh_rejected);
	pthread_mutex_lock(&m->lock);
	m->stats.rejected++;
	m->reject_unlogged++;
	if (m->reject_logged_ms == 0 ||
	    now - m->reject_logged_ms >= REJECT_LOG_MS) {
		m->reject_logged_ms = now;
		n = m->reject_unlogged;
		m->reject_unlogged = 0;
	}
	pthread_mutex_unlock(&m->lock);
	if (n > 0)
		log_event(EV_mesh_rejected,
		    "claimed_from=%" PRIx64 " why=\"%s\" count=%" PRIu64,
		    claimed, why, n);
}

/* ---- Opening ---- */

/* Copy the sender's keys; E_NOTFOUND: we know no such peer. */
static enum code keys_of(
    struct mesh *m, uint64_t from, struct seal_keys *out, struct err *e)
{
	enum code rc = E_OK;
	struct peer *p;

	pthread_mutex_lock(&m->lock);
	p = mesh_peer_find(m, from);
	if (p != NULL)
		*out = p->keys;
	else
		rc = err_set(e, E_NOTFOUND, "message from an unknown node");
	pthread_mutex_unlock(&m->lock);
	return rc;
}

static struct item *item_new(uint64_t peer, size_t len)
{
	struct item *it = calloc(1, sizeof(*it));

	if (it == NULL)
		return NULL;
	it->peer = peer;
	if (!buf_reserve(&it->payload, len)) {
		free(it);
		return NULL;
	}
	it->payload.len = len;
	return it;
}

static void item_free(struct item *it)
{
	if (it == NULL)
		return;
	buf_free(&it->payload);
	free(it);
}

static bool has_others(const struct mesh *m, const struct peer *p)
{
	for (size_t i = 0; i < m->peers_n; i++)
		if (m->peers[i] != p && !m->peers[i]->former)
			return true;
	return false;
}

/* One that sends without end leaves half of the room to the others. */
static bool has_room(const struct inlet *in, const struct peer *p, size_t len)
{
	const struct mesh *m = in->mesh;
	const struct queued *own = &p->queued[in->channel];
	size_t parts = has_others(m, p) ? 2 : 1;

	return in->count < m->queue_count &&
	       in->bytes + len <= m->queue_bytes &&
	       (own->count == 0 ||
		   (own->count < m->queue_count / parts &&
		       own->bytes + len <= m->queue_bytes / parts));
}

/* With the lock held: count and queue an opened message.  False: dropped. */
static bool enqueue(struct inlet *in, struct peer *p, struct item *it)
{
	struct mesh *m = in->mesh;

	if (!has_room(in, p, it->payload.len)) {
		m->stats.receive_dropped++;
		metric_inc(M_mesh_dropped);
		return false;
	}
	in->count++;
	in->bytes += it->payload.len;
	p->queued[in->channel].count++;
	p->queued[in->channel].bytes += it->payload.len;
	*in->last = it;
	in->last = &it->next;
	m->stats.received++;
	metric_inc(M_mesh_received);
	mesh_signal(m);
	return true;
}

static void keep_note(struct peer *p, const struct buf *payload)
{
	if (payload->len == 0 || payload->len > sizeof(p->note.bytes))
		return;
	p->note.heard_ms = p->heard_ms;
	p->note.len = payload->len;
	memcpy(p->note.bytes, payload->p, payload->len);
}

/* Queue what opened, if its sender still has the keys it opened with.  An empty
 * one only shows the key.  False: it is old or a former peer's, and gives its
 * connection no standing. */
static bool deliver(struct inlet *in, const struct seal_header *h,
    const struct seal_keys *keys, struct item *it)
{
	struct mesh *m = in->mesh;
	bool fresh = false, queued = false, former = false;
	struct peer *p;

	pthread_mutex_lock(&m->lock);
	p = mesh_peer_find(m, h->from);
	if (p != NULL && sodium_memcmp(&p->keys, keys, sizeof(*keys)) == 0) {
		fresh = mesh_window_accept(
		    &p->windows[in->channel], h->boot, h->counter);
		m->stats.duplicates += !fresh;
	}
	if (fresh) {
		p->heard_ms = clock_mono_ms();
		former = p->former;
		if (former)
			keep_note(p, &it->payload);
		else
			queued = it->payload.len > 0 && enqueue(in, p, it);
	}
	pthread_mutex_unlock(&m->lock);
	if (!queued)
		item_free(it);
	return fresh && !former;
}

uint64_t mesh_open(struct inlet *in, struct span sealed, uint64_t *boot)
{
	struct mesh *m = in->mesh;
	struct seal_header h = {0};
	struct seal_keys keys;
	struct item *it = NULL;
	uint64_t from = 0;
	struct err e;

	if (mesh_header_read(&h, &m->self, (uint8_t)in->channel, m->self_id,
		sealed, &e) != E_OK ||
	    keys_of(m, h.from, &keys, &e) != E_OK) {
		mesh_reject(m, h.from, e.text);
		return 0;
	}
	it = item_new(h.from, sealed.len - SEAL_OVERHEAD);
	if (it != NULL &&
	    mesh_unseal(it->payload.p, &keys, sealed, &e) != E_OK) {
		mesh_reject(m, h.from, e.text);
		item_free(it);
	} else if (it != NULL) {
		from = deliver(in, &h, &keys, it) ? h.from : 0;
		*boot = h.boot;
	} else {
		metric_inc(M_mesh_dropped);
	}
	sodium_memzero(&keys, sizeof(keys));
	return from;
}

void mesh_connected(
    struct mesh *m, uint64_t peer, uint64_t boot, const char *host)
{
	struct peer *p;

	pthread_mutex_lock(&m->lock);
	if ((p = mesh_peer_find(m, peer)) != NULL)
		twins_note(&p->twins, boot, host, clock_mono_ms());
	pthread_mutex_unlock(&m->lock);
}

bool mesh_knows(struct mesh *m, uint64_t peer)
{
	const struct peer *p;
	bool known;

	pthread_mutex_lock(&m->lock);
	p = mesh_peer_find(m, peer);
	known = p != NULL && !p->former;
	pthread_mutex_unlock(&m->lock);
	return known;
}

void mesh_drop_received(struct inlet *in)
{
	while (in->first != NULL) {
		struct item *it = in->first;

		in->first = it->next;
		item_free(it);
	}
}
