#include "http/client/tunnel.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define CLOSED "it closed the connection instead of answering CONNECT"

struct tunnel {
	struct tunnel_config c;
	int fd; /* -1: handed out */
	struct event *readable, *deadline;
	uint8_t head[EGRESS_HEAD_MAX];
	size_t len;
};

/* E_STALE: more is to come. */
static enum code receive(struct tunnel *t, struct err *e)
{
	ssize_t n = recv(t->fd, t->head + t->len, sizeof(t->head) - t->len, 0);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return E_STALE;
	if (n <= 0)
		return err_set(e, E_UNAVAILABLE, CLOSED);
	t->len += (size_t)n;
	return egress_connect_response(t->c.proxy, span_of(t->head, t->len), e);
}

static void on_event(evutil_socket_t fd, short what, void *arg)
{
	struct tunnel *t = arg;
	struct err e = {0};
	enum code rc = what == EV_READ ? receive(t, &e)
				       : err_set(&e, E_TIMEOUT,
					     "no response to CONNECT in %u ms",
					     t->c.wait_ms);

	if (rc == E_STALE)
		return;
	event_del(t->readable);
	event_del(t->deadline);
	if (rc == E_OK)
		t->fd = -1;
	t->c.done(t->c.arg, rc == E_OK ? fd : -1, &e);
}

/* The request has under 4 KiB, which a new socket takes at once. */
static enum code ask(const struct tunnel *t, struct err *e)
{
	struct buf request = {0};
	enum code rc;

	rc = egress_connect_request(
	    &request, t->c.proxy, t->c.host, t->c.port, e);
	if (rc == E_OK && send(t->fd, request.p, request.len, MSG_NOSIGNAL) !=
			      (ssize_t)request.len)
		rc = err_set(e, E_UNAVAILABLE, CLOSED);
	buf_free(&request);
	return rc;
}

enum code tunnel_open(
    struct tunnel **out, const struct tunnel_config *c, int fd, struct err *e)
{
	const struct timeval wait = {.tv_sec = c->wait_ms / 1000,
	    .tv_usec = (long)(c->wait_ms % 1000) * 1000};
	struct tunnel *t = calloc(1, sizeof(*t));
	enum code rc;

	*out = NULL;
	if (t == NULL) {
		close(fd);
		return err_nomem(e);
	}
	t->c = *c;
	t->fd = fd;
	t->readable = event_new(c->base, fd, EV_READ | EV_PERSIST, on_event, t);
	t->deadline = evtimer_new(c->base, on_event, t);
	if (t->readable == NULL || t->deadline == NULL ||
	    event_add(t->readable, NULL) != 0 ||
	    event_add(t->deadline, &wait) != 0)
		rc = err_nomem(e);
	else
		rc = ask(t, e);
	if (rc == E_OK)
		*out = t;
	else
		tunnel_close(t);
	return rc;
}

void tunnel_close(struct tunnel *t)
{
	if (t == NULL)
		return;
	if (t->readable != NULL)
		event_free(t->readable);
	if (t->deadline != NULL)
		event_free(t->deadline);
	if (t->fd >= 0)
		close(t->fd);
	free(t);
}
