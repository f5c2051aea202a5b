#include "http/client/h1_socket.h"

#include <sys/socket.h>

#include <event2/buffer.h>
#include <event2/bufferevent_ssl.h>
#include <event2/event.h>

struct evhttp_connection *h1_socket_new(
    struct event_base *base, struct bufferevent *tls)
{
	struct bufferevent *bev = tls;
	struct evhttp_connection *c;

	if (bev == NULL)
		bev = bufferevent_socket_new(base, -1, BEV_OPT_DEFER_CALLBACKS);
	if (bev == NULL)
		return NULL;
	c = evhttp_connection_base_bufferevent_new(base, NULL, bev, "::", 1);
	if (c == NULL)
		bufferevent_free(bev);
	else
		evhttp_connection_set_family(c, AF_INET);
	return c;
}

/* At the watermark libevent repeats the read callback, and runs no timer. */
static void on_input(
    struct evbuffer *in, const struct evbuffer_cb_info *info, void *bev)
{
	size_t limit;

	bufferevent_getwatermark(bev, EV_READ, NULL, &limit);
	if (info->n_added > 0 && evbuffer_get_length(in) >= limit)
		bufferevent_trigger_event(
		    bev, BEV_EVENT_READING | BEV_EVENT_ERROR, 0);
}

void h1_socket_limit(struct evhttp_connection *c, size_t bytes)
{
	struct bufferevent *bev = evhttp_connection_get_bufferevent(c);

	bufferevent_setwatermark(bev, EV_READ, 0, bytes);
	evbuffer_add_cb(bufferevent_get_input(bev), on_input, bev);
}

static void discard(struct bufferevent *bev, short what, void *arg)
{
	(void)bev;
	(void)what;
	(void)arg;
}

void h1_socket_attach(struct evhttp_connection *c, int fd)
{
	struct bufferevent *bev = evhttp_connection_get_bufferevent(c);
	bufferevent_data_cb on_read, on_write;
	bufferevent_event_cb on_event;
	void *arg;

	bufferevent_getcb(bev, &on_read, &on_write, &on_event, &arg);
	bufferevent_setcb(bev, NULL, NULL, discard, NULL);
	event_base_loop(bufferevent_get_base(bev), EVLOOP_NONBLOCK);
	bufferevent_setcb(bev, on_read, on_write, on_event, arg);
	if (bufferevent_setfd(bev, fd) != 0)
		bufferevent_trigger_event(bev, BEV_EVENT_ERROR, 0);
	else if (bufferevent_openssl_get_ssl(bev) == NULL)
		bufferevent_trigger_event(bev, BEV_EVENT_CONNECTED, 0);
}
