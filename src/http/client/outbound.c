#include "http/client/outbound.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "http/client/lockout.h"
#include "http/client/tunnel.h"

#define HEAD_START_MS 300 /* of the proxy; a silent one costs no more */
#define TUNNEL_MS 8000    /* for the response to CONNECT, at most */

struct way {
	struct dialer *dialer; /* NULL: not begun, or the other way has won */
	bool spent;
};

struct outbound {
	struct outbound_config c;
	char host[272], after[RACE_ENDPOINT_ROOM];
	struct egress proxy;
	struct way direct, proxied;
	struct way *last; /* of the last socket */
	struct tunnel *tunnel;
	struct event *timer; /* runs on_turn */
	bool tunnel_expired, committed;
};

static struct way *other(struct outbound *r, const struct way *w)
{
	return w == &r->direct ? &r->proxied : &r->direct;
}

static void close_tunnel(struct outbound *r)
{
	tunnel_close(r->tunnel);
	r->tunnel = NULL;
}

static void spend(struct outbound *r, struct way *w)
{
	w->spent = true;
	event_active(r->timer, EV_TIMEOUT, 0);
}

/* The loser begins anew if this socket is rejected.  r may be gone afterward.
 */
static void hand_out(struct outbound *r, struct way *w, int fd)
{
	struct way *loser = other(r, w);

	evtimer_del(r->timer);
	close_tunnel(r);
	if (!loser->spent) {
		dialer_close(loser->dialer);
		loser->dialer = NULL;
	}
	r->last = w;
	r->c.dialer.done(r->c.dialer.arg, fd);
}

static void on_direct(void *arg, int fd)
{
	struct outbound *r = arg;

	if (fd < 0)
		spend(r, &r->direct);
	else
		hand_out(r, &r->direct, fd);
}

/* The proxy's other addresses would refuse the same password. */
static void reject_proxied(
    struct outbound *r, const char *step, const struct err *why)
{
	if (!err_is(why, ERR_PROXY_PASSWORD)) {
		dialer_next(r->proxied.dialer, step, why->text);
		return;
	}
	lockout_note(&r->proxy, r->host, clock_mono_ms());
	r->proxy.fault = EGRESS_BAD_PASSWORD;
	spend(r, &r->proxied);
}

static void on_tunnel(void *arg, int fd, const struct err *why)
{
	struct outbound *r = arg;

	if (fd >= 0) {
		hand_out(r, &r->proxied, fd);
		return;
	}
	r->tunnel_expired |= why->code == E_TIMEOUT;
	reject_proxied(r, "tunnel", why);
	close_tunnel(r);
}

static void on_proxy(void *arg, int fd)
{
	struct outbound *r = arg;
	const struct race_config *to = &r->c.dialer.to;
	const struct tunnel_config c = {.base = r->c.dialer.base,
	    .proxy = &r->proxy,
	    .host = to->host,
	    .port = to->port,
	    .wait_ms = to->lookup_ms > 0 && to->lookup_ms < TUNNEL_MS
			   ? to->lookup_ms
			   : TUNNEL_MS,
	    .done = on_tunnel,
	    .arg = r};
	struct err e;

	if (fd >= 0 && r->committed)
		close(fd);
	if (fd < 0 || r->committed)
		spend(r, &r->proxied);
	else if (r->c.plain)
		hand_out(r, &r->proxied, fd);
	else if (tunnel_open(&r->tunnel, &c, fd, &e) != E_OK)
		on_tunnel(r, -1, &e);
}

static void begin(struct outbound *r, struct way *w)
{
	struct dialer_config c = r->c.dialer;

	if (w->spent || w->dialer != NULL)
		return;
	c.arg = r;
	c.done = on_direct;
	if (w == &r->proxied) {
		c.done = on_proxy;
		c.to.host = r->proxy.host;
		c.to.port = r->proxy.port;
	}
	if (dialer_open(&w->dialer, &c, NULL) != E_OK)
		spend(r, w);
}

/* A way has failed, or the proxy's head start is over. */
static void on_turn(evutil_socket_t fd, short what, void *arg)
{
	struct outbound *r = arg;

	(void)fd;
	(void)what;
	if (r->direct.spent && r->proxied.spent)
		r->c.dialer.done(r->c.dialer.arg, -1);
	else
		begin(r, r->direct.spent ? &r->proxied : &r->direct);
}

static void take_config(struct outbound *r, const struct outbound_config *c)
{
	const struct race_config *to = &c->dialer.to;

	r->c = *c;
	snprintf(r->host, sizeof(r->host), "%s", to->host);
	if (to->after != NULL)
		snprintf(r->after, sizeof(r->after), "%s", to->after);
	r->c.dialer.to.host = r->host;
	r->c.dialer.to.after = r->after;
	if (c->proxy != NULL && c->proxy->setting != NULL) {
		r->proxy = *c->proxy;
		r->direct.spent = true;
	} else if (!c->direct_only) {
		egress_from_environment(
		    &r->proxy, !c->plain, to->host, to->port);
	}
	if (lockout_holds(&r->proxy, r->host, clock_mono_ms()))
		r->proxy.fault = EGRESS_BAD_PASSWORD;
	r->proxied.spent = !outbound_has_proxy(r) || r->proxy.fault != NULL;
}

enum code outbound_open(
    struct outbound **out, const struct outbound_config *c, struct err *e)
{
	const struct timeval head_start = {.tv_usec = HEAD_START_MS * 1000L};
	struct outbound *r = calloc(1, sizeof(*r));

	*out = NULL;
	if (r != NULL)
		r->timer = evtimer_new(c->dialer.base, on_turn, r);
	if (r == NULL || r->timer == NULL) {
		free(r);
		return err_nomem(e);
	}
	take_config(r, c);
	if (r->proxied.spent || c->direct_first) {
		event_active(r->timer, EV_TIMEOUT, 0);
	} else {
		evtimer_add(r->timer, &head_start);
		begin(r, &r->proxied);
	}
	*out = r;
	return E_OK;
}

void outbound_close(struct outbound *r)
{
	if (r == NULL)
		return;
	close_tunnel(r);
	dialer_close(r->direct.dialer);
	dialer_close(r->proxied.dialer);
	event_free(r->timer);
	free(r);
}

void outbound_next(struct outbound *r, const char *step, const struct err *why)
{
	char inside[160];

	if (r->last == &r->direct) {
		dialer_next(r->direct.dialer, step, why->text);
		return;
	}
	snprintf(inside, sizeof(inside), "%.30s with %.100s in the tunnel",
	    step, r->host);
	reject_proxied(r, r->c.plain ? step : inside, why);
	begin(r, &r->direct);
}

void outbound_commit(struct outbound *r)
{
	other(r, r->last)->spent = true;
	r->committed = true;
}

bool outbound_has_proxy(const struct outbound *r)
{
	return r->proxy.setting != NULL;
}

const struct egress *outbound_proxy(const struct outbound *r)
{
	return r->last == &r->proxied ? &r->proxy : NULL;
}

static const struct race *race_of(const struct way *w)
{
	return w->dialer != NULL ? dialer_race(w->dialer) : NULL;
}

const struct race *outbound_direct(const struct outbound *r)
{
	return race_of(&r->direct);
}

enum code outbound_fault(const struct outbound *r, struct err *e)
{
	const struct race *direct = outbound_direct(r);
	const struct egress *p = &r->proxy;
	struct err first, second;

	if (p->fault != NULL) {
		err_set(&first, E_UNAVAILABLE, "the proxy of %s: %s",
		    p->setting, p->fault);
	} else if (r->proxied.dialer != NULL) {
		race_fault(race_of(&r->proxied), &first);
		err_wrap(&first, E_UNAVAILABLE, "proxy %s:%u (%s)", p->host,
		    p->port, p->setting);
	} else {
		return direct != NULL ? race_fault(direct, e) : err_nomem(e);
	}
	if (direct != NULL) {
		race_fault(direct, &second);
		err_append(
		    &first, ERR_BOTH_ROUTES, "; directly: %s", second.text);
	}
	return err_copy(e, E_UNAVAILABLE, &first);
}

static bool has_expired(const struct way *w)
{
	return w->dialer != NULL && race_lookup_expired(race_of(w));
}

bool outbound_lookup_expired(const struct outbound *r)
{
	return r->tunnel_expired || has_expired(&r->direct) ||
	       has_expired(&r->proxied);
}
