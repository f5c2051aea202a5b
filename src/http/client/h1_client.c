#include "http/client/h1_client.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <event2/buffer.h>
#include <event2/event.h>

struct h1_client {
	struct bufferevent *bev;
	SSL *ssl;            /* bev's; NULL in plain text */
	struct h1_request r; /* only its response and callbacks */
	bool asking;
	bool spent; /* it takes no further request */
};

/* ---- The end of a request ---- */

static void spend(struct h1_client *c)
{
	c->spent = true;
	bufferevent_disable(c->bev, EV_READ | EV_WRITE);
}

static bool has_sent_all(const struct h1_client *c)
{
	return evbuffer_get_length(bufferevent_get_output(c->bev)) == 0;
}

static void finish(struct h1_client *c, const char *why)
{
	c->asking = false;
	if (why != NULL || !c->r.response->keep || !has_sent_all(c))
		spend(c);
	c->r.done(c->r.arg, why);
}

/* A refusal ends the upload (RFC 9112 §9.5).  A success acknowledges nothing
 * that is still unsent. */
static void finish_if_answered(struct h1_client *c)
{
	if (c->asking && c->r.response->stage == RESPONSE_DONE &&
	    (c->r.response->status >= 300 || has_sent_all(c)))
		finish(c, NULL);
}

/* ---- Events ---- */

/* Bytes that no request has asked for must not answer the next one. */
static void drop_surplus(struct h1_client *c, struct evbuffer *in)
{
	if (evbuffer_get_length(in) == 0)
		return;
	evbuffer_drain(in, evbuffer_get_length(in));
	c->spent = true;
	bufferevent_disable(c->bev, EV_READ);
}

static void on_readable(struct bufferevent *bev, void *arg)
{
	struct h1_client *c = arg;
	struct evbuffer *in = bufferevent_get_input(bev);
	struct err e;

	while (c->asking && c->r.response->stage != RESPONSE_DONE &&
	       evbuffer_get_length(in) > 0) {
		size_t n = evbuffer_get_contiguous_space(in);
		struct span left = span_of(evbuffer_pullup(in, (ssize_t)n), n);

		if (response_feed(c->r.response, &left, &e) != E_OK)
			finish(c, e.text);
		evbuffer_drain(in, n - left.len);
	}
	drop_surplus(c, in);
	finish_if_answered(c);
}

static void on_written(struct bufferevent *bev, void *arg)
{
	(void)bev;
	finish_if_answered(arg);
}

/* Without any sign of a response, TLS's own reason says most. */
static void break_off(struct h1_client *c, const char *why)
{
	struct err e;

	err_set(&e, E_UNAVAILABLE, "the response was cut short: %s", why);
	finish(c, c->ssl != NULL && c->r.response->status == 0 ? why : e.text);
}

/* libevent reports a reset under TLS as an end.  A download must not be cut by
 * one (RFC 9112 §9.8).  Of any other response, the head is all that counts. */
static bool may_end_body(const struct h1_client *c)
{
	return c->ssl == NULL || c->r.response->to != RESPONSE_TO_GET ||
	       c->r.response->status >= 300 ||
	       (SSL_get_shutdown(c->ssl) & SSL_RECEIVED_SHUTDOWN) != 0;
}

static void on_end(struct h1_client *c, bool orderly)
{
	const char *why;

	if (orderly && (c->ssl == NULL || errno != ECONNRESET))
		errno = 0;
	why = dial_why(c->bev, c->ssl);
	/* libevent can report the end before the last bytes. */
	on_readable(c->bev, c);
	if (c->asking && orderly && may_end_body(c) &&
	    response_end(c->r.response))
		finish_if_answered(c);
	if (c->asking)
		break_off(c, why);
	spend(c);
}

static void on_event(struct bufferevent *bev, short what, void *arg)
{
	struct h1_client *c = arg;

	if ((what & BEV_EVENT_CONNECTED) != 0) {
		if (c->asking)
			c->r.shaken(c->r.arg);
	} else if (c->ssl == NULL && (what & BEV_EVENT_WRITING) != 0 &&
		   (bufferevent_get_enabled(bev) & EV_READ) != 0) {
		c->spent = true; /* reading finds a refusal, or else the end */
	} else {
		on_end(c, (what & BEV_EVENT_EOF) != 0);
	}
}

/* ---- Connections and requests ---- */

static enum code make_transport(struct h1_client *c, const struct dial *d,
    enum h1_transport transport, struct err *e)
{
	enum code rc;

	if (transport == H1_PLAIN) {
		c->bev =
		    bufferevent_socket_new(d->base, -1, BEV_OPT_CLOSE_ON_FREE);
		return c->bev != NULL ? E_OK : err_nomem(e);
	}
	rc = dial_new(&c->bev, &c->ssl, d, e);
	if (rc == E_OK && transport == H1_TLS_LAX)
		SSL_set_options(c->ssl, SSL_OP_IGNORE_UNEXPECTED_EOF);
	return rc;
}

enum code h1_client_open(struct h1_client **out, const struct dial *d,
    enum h1_transport transport, int fd, struct err *e)
{
	struct h1_client *c = calloc(1, sizeof(*c));
	enum code rc =
	    c != NULL ? make_transport(c, d, transport, e) : err_nomem(e);

	*out = NULL;
	if (c == NULL || rc != E_OK) {
		close(fd);
		free(c);
		return rc;
	}
	bufferevent_setcb(c->bev, on_readable, on_written, on_event, c);
	if (bufferevent_setfd(c->bev, fd) != 0 ||
	    bufferevent_enable(c->bev, EV_READ | EV_WRITE) != 0) {
		h1_client_close(c);
		return err_nomem(e);
	}
	*out = c;
	return E_OK;
}

void h1_client_close(struct h1_client *c)
{
	if (c == NULL)
		return;
	/* libevent closes the socket only when its loop runs again. */
	shutdown(bufferevent_getfd(c->bev), SHUT_WR);
	bufferevent_free(c->bev);
	free(c);
}

enum code h1_client_ask(
    struct h1_client *c, const struct h1_request *r, struct err *e)
{
	struct buf head = {0};
	enum code rc;

	c->r = *r;
	c->r.head.body_len = r->body.len;
	r->response->to = strcmp(r->head.method, "POST") == 0 ? RESPONSE_TO_POST
							      : RESPONSE_TO_GET;
	rc = request_write(&head, &c->r.head, e);
	if (rc == E_OK &&
	    (bufferevent_write(c->bev, head.p, head.len) != 0 ||
		(r->body.len > 0 &&
		    bufferevent_write(c->bev, r->body.p, r->body.len) != 0)))
		rc = err_nomem(e);
	buf_free(&head);
	c->asking = rc == E_OK;
	return rc;
}

bool h1_client_is_ready(struct h1_client *c)
{
	if (!c->spent)
		event_base_loop(bufferevent_get_base(c->bev), EVLOOP_NONBLOCK);
	return !c->spent;
}
