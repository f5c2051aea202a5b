#include "http/client/dialer.h"

#include <stdlib.h>

struct dialer {
	struct event_base *base;
	struct race *race;
	struct event *timer, *sockets[LOOKUP_MAX];
	unsigned sockets_n;
	void (*done)(void *arg, int fd);
	void *arg;
};

static void on_ready(evutil_socket_t ready, short what, void *arg);

static void unwatch(struct dialer *d)
{
	while (d->sockets_n > 0)
		event_free(d->sockets[--d->sockets_n]);
}

static void watch(struct dialer *d, const struct race_wait *w)
{
	const struct timeval tv = {
	    .tv_sec = w->ms / 1000, .tv_usec = (long)(w->ms % 1000) * 1000};

	for (unsigned i = 0; i < w->n; i++) {
		struct event *ev =
		    event_new(d->base, w->fds[i].fd, EV_WRITE, on_ready, d);

		if (ev == NULL) /* the timer's step looks at it */
			continue;
		event_add(ev, NULL);
		d->sockets[d->sockets_n++] = ev;
	}
	evtimer_add(d->timer, &tv);
}

static void on_ready(evutil_socket_t ready, short what, void *arg)
{
	struct dialer *d = arg;
	struct race_wait w;
	int fd;

	(void)ready;
	(void)what;
	unwatch(d);
	evtimer_del(d->timer);
	if (race_step(d->race, &fd, &w) == RACE_WAITING)
		watch(d, &w);
	else
		d->done(d->arg, fd);
}

enum code dialer_open(
    struct dialer **out, const struct dialer_config *c, struct err *e)
{
	struct dialer *d = calloc(1, sizeof(*d));

	*out = NULL;
	if (d == NULL)
		return err_nomem(e);
	d->base = c->base;
	d->done = c->done;
	d->arg = c->arg;
	d->race = race_new(&c->to);
	d->timer = evtimer_new(c->base, on_ready, d);
	if (d->race == NULL || d->timer == NULL) {
		dialer_close(d);
		return err_nomem(e);
	}
	event_active(d->timer, EV_TIMEOUT, 0);
	*out = d;
	return E_OK;
}

void dialer_close(struct dialer *d)
{
	if (d == NULL)
		return;
	unwatch(d);
	if (d->timer != NULL)
		event_free(d->timer);
	race_free(d->race);
	free(d);
}

void dialer_next(struct dialer *d, const char *step, const char *why)
{
	race_reject(d->race, step, why);
	event_active(d->timer, EV_TIMEOUT, 0);
}

const struct race *dialer_race(const struct dialer *d)
{
	return d->race;
}
