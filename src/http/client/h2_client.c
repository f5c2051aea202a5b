/* h2_client.c -- nghttp2 for who asks.
 *
 * nghttp2's session is sent from and read into by `pump` and `receive`
 * alone: it allows neither inside its own callbacks.  A request only queues,
 * and wakes `pump`. */
#include "http/client/h2_client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <event2/buffer.h>
#include <event2/event.h>
#include <nghttp2/nghttp2.h>

#include "base/clock.h"
#include "http/message/response.h"

#define OUTPUT_MAX (256 * 1024)
#define WINDOW (8 << 20) /* of the connection; a stream's is a quarter */
#define HEADERS_MAX 12

struct stream {
	struct stream *prev, *next;
	struct h2_request r; /* only what is called */
	struct buf body;
	size_t sent;
	bool interim; /* the latest status is 1xx */
	unsigned interims;
};

struct h2_client {
	struct bufferevent *bev; /* NULL: it has ended */
	SSL *ssl;                /* bev's */
	nghttp2_session *h2;     /* NULL until the handshake is done */
	char host[256];
	struct stream *streams;
	struct event *wake; /* pumps in a turn of its own */
	char why[200];
	void (*turned)(void *arg, const char *why);
	void *arg;
	uint64_t heard_ms;
	bool leaving; /* the server sent GOAWAY */
};

/* ---- The end ---- */

static void end_streams(struct h2_client *c)
{
	struct stream *s;

	while ((s = c->streams) != NULL) {
		c->streams = s->next;
		if (s->next != NULL)
			s->next->prev = NULL;
		s->r.done(s->r.arg, false);
		buf_free(&s->body);
		free(s);
	}
}

static void disconnect(struct h2_client *c)
{
	if (c->h2 != NULL)
		nghttp2_session_del(c->h2);
	if (c->bev != NULL)
		bufferevent_free(c->bev);
	c->h2 = NULL;
	c->bev = NULL;
	c->ssl = NULL;
}

/* c may be gone afterwards. */
static void ended(struct h2_client *c, const char *why)
{
	snprintf(c->why, sizeof(c->why), "%s", why);
	disconnect(c);
	end_streams(c);
	c->turned(c->arg, c->why);
}

/* ---- Bytes in and out ---- */

static void pump(struct h2_client *c)
{
	struct evbuffer *out = bufferevent_get_output(c->bev);
	const uint8_t *p;
	ssize_t n = 0;

	while (evbuffer_get_length(out) < OUTPUT_MAX &&
	       (n = nghttp2_session_mem_send(c->h2, &p)) > 0)
		if (evbuffer_add(out, p, (size_t)n) != 0) {
			n = NGHTTP2_ERR_NOMEM;
			break;
		}
	if (n < 0)
		ended(c, nghttp2_strerror((int)n));
	else if (!nghttp2_session_want_read(c->h2) &&
		 !nghttp2_session_want_write(c->h2))
		ended(c, c->leaving
			     ? "the server closed the connection (GOAWAY)"
			     : "the connection was closed");
}

static void on_written(struct bufferevent *bev, void *arg)
{
	struct h2_client *c = arg;

	(void)bev;
	if (c->h2 != NULL)
		pump(c);
}

/* Returns 0, or nghttp2's error. */
static int receive(struct h2_client *c)
{
	struct evbuffer *in = bufferevent_get_input(c->bev);

	while (evbuffer_get_length(in) > 0) {
		size_t n = evbuffer_get_contiguous_space(in);
		ssize_t used = nghttp2_session_mem_recv(
		    c->h2, evbuffer_pullup(in, (ssize_t)n), n);

		if (used < 0)
			return (int)used;
		evbuffer_drain(in, (size_t)used);
	}
	return 0;
}

static void on_readable(struct bufferevent *bev, void *arg)
{
	struct h2_client *c = arg;
	int error;

	(void)bev;
	c->heard_ms = clock_mono_ms();
	error = receive(c);
	if (error != 0)
		ended(c, nghttp2_strerror(error));
	else
		pump(c);
}

/* ---- What nghttp2 tells ---- */

static int on_header(nghttp2_session *h2, const nghttp2_frame *frame,
    const uint8_t *name, size_t namelen, const uint8_t *value, size_t valuelen,
    uint8_t flags, void *user)
{
	struct stream *s =
	    nghttp2_session_get_stream_user_data(h2, frame->hd.stream_id);

	(void)flags;
	(void)user;
	if (s == NULL)
		return 0;
	/* nghttp2 has checked that the status comes first, with three digits. */
	if (span_eq_str(span_of(name, namelen), ":status")) {
		s->interim = value[0] == '1';
		if (s->interim && ++s->interims > RESPONSE_INTERIM_MAX)
			return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
	}
	if (!s->interim)
		s->r.header(
		    s->r.arg, span_of(name, namelen), span_of(value, valuelen));
	return 0;
}

static int on_data(nghttp2_session *h2, uint8_t flags, int32_t stream,
    const uint8_t *p, size_t len, void *user)
{
	struct stream *s = nghttp2_session_get_stream_user_data(h2, stream);

	(void)flags;
	(void)user;
	if (s == NULL || s->r.some(s->r.arg, span_of(p, len)))
		return 0;
	return nghttp2_submit_rst_stream(
	    h2, NGHTTP2_FLAG_NONE, stream, NGHTTP2_CANCEL);
}

static int on_close(
    nghttp2_session *h2, int32_t stream, uint32_t error, void *user)
{
	struct stream *s = nghttp2_session_get_stream_user_data(h2, stream);
	struct h2_client *c = user;

	if (s == NULL)
		return 0;
	if (s->prev != NULL)
		s->prev->next = s->next;
	else
		c->streams = s->next;
	if (s->next != NULL)
		s->next->prev = s->prev;
	/* nghttp2 also gives this code to the streams beyond a GOAWAY's last,
	 * and to those that it had not sent yet. */
	if (error == NGHTTP2_REFUSED_STREAM && s->r.refused != NULL)
		s->r.refused(s->r.arg);
	else
		s->r.done(s->r.arg, error == NGHTTP2_NO_ERROR);
	buf_free(&s->body);
	free(s);
	return 0;
}

static int on_frame(nghttp2_session *h2, const nghttp2_frame *frame, void *user)
{
	struct h2_client *c = user;

	(void)h2;
	c->leaving = c->leaving || frame->hd.type == NGHTTP2_GOAWAY;
	return 0;
}

static ssize_t read_body(nghttp2_session *h2, int32_t stream, uint8_t *out,
    size_t room, uint32_t *flags, nghttp2_data_source *source, void *user)
{
	struct stream *s = source->ptr;
	size_t n = s->body.len - s->sent;

	(void)h2;
	(void)stream;
	(void)user;
	n = n < room ? n : room;
	if (n > 0)
		memcpy(out, s->body.p + s->sent, n);
	s->sent += n;
	if (s->sent == s->body.len)
		*flags |= NGHTTP2_DATA_FLAG_EOF;
	return (ssize_t)n;
}

static bool open_session(struct h2_client *c)
{
	const nghttp2_settings_entry settings[] = {
	    {NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
	    {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, WINDOW / 4}};
	nghttp2_session_callbacks *cb;

	if (nghttp2_session_callbacks_new(&cb) != 0)
		return false;
	nghttp2_session_callbacks_set_on_header_callback(cb, on_header);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(cb, on_data);
	nghttp2_session_callbacks_set_on_stream_close_callback(cb, on_close);
	nghttp2_session_callbacks_set_on_frame_recv_callback(cb, on_frame);
	if (nghttp2_session_client_new(&c->h2, cb, c) != 0)
		c->h2 = NULL;
	nghttp2_session_callbacks_del(cb);
	return c->h2 != NULL &&
	       nghttp2_submit_settings(c->h2, NGHTTP2_FLAG_NONE, settings, 2) ==
		   0 &&
	       nghttp2_session_set_local_window_size(
		   c->h2, NGHTTP2_FLAG_NONE, 0, WINDOW) == 0;
}

/* ---- Connecting ---- */

static void on_event(struct bufferevent *bev, short what, void *arg)
{
	struct h2_client *c = arg;
	const uint8_t *name;
	unsigned len;

	if ((what & BEV_EVENT_CONNECTED) == 0) {
		const char *why = dial_why(bev, c->ssl);

		/* libevent can report the end before the last bytes. */
		if (c->h2 != NULL)
			(void)receive(c);
		ended(c, strstr(why, "no application protocol") != NULL
			     ? "the server does not speak HTTP/2"
			     : why);
		return;
	}
	SSL_get0_alpn_selected(c->ssl, &name, &len);
	if (len != 2 || memcmp(name, "h2", 2) != 0) {
		ended(c, "the server does not speak HTTP/2");
		return;
	}
	if (!open_session(c)) {
		ended(c, "out of memory");
		return;
	}
	c->heard_ms = clock_mono_ms();
	event_active(c->wake, EV_TIMEOUT, 0);
	c->turned(c->arg, NULL);
}

static void on_wake(evutil_socket_t fd, short what, void *arg)
{
	struct h2_client *c = arg;

	(void)fd;
	(void)what;
	if (c->h2 != NULL)
		pump(c);
}

enum code h2_client_open(struct h2_client **out, const struct dial *d, int fd,
    void (*turned)(void *arg, const char *why), void *arg, struct err *e)
{
	struct h2_client *c = calloc(1, sizeof(*c));
	enum code rc;

	*out = NULL;
	if (c == NULL) {
		close(fd);
		return err_nomem(e);
	}
	snprintf(c->host, sizeof(c->host), "%s", d->host);
	c->turned = turned;
	c->arg = arg;
	c->wake = event_new(d->base, -1, 0, on_wake, c);
	rc = c->wake == NULL ? err_nomem(e) : dial_new(&c->bev, &c->ssl, d, e);
	if (rc != E_OK) {
		close(fd);
		h2_client_close(c);
		return rc;
	}
	bufferevent_setcb(c->bev, on_readable, on_written, on_event, c);
	bufferevent_enable(c->bev, EV_READ | EV_WRITE);
	if (bufferevent_setfd(c->bev, fd) != 0) {
		h2_client_close(c);
		return err_nomem(e);
	}
	*out = c;
	return E_OK;
}

void h2_client_close(struct h2_client *c)
{
	if (c == NULL)
		return;
	disconnect(c);
	end_streams(c);
	if (c->wake != NULL)
		event_free(c->wake);
	free(c);
}

/* ---- Requests ---- */

static nghttp2_nv header(const char *name, struct span value)
{
	return (nghttp2_nv){.name = (uint8_t *)(uintptr_t)name,
	    .value = (uint8_t *)(uintptr_t)value.p,
	    .namelen = strlen(name),
	    .valuelen = value.len};
}

static int32_t submit(
    struct h2_client *c, struct stream *s, const struct h2_request *r)
{
	const nghttp2_data_provider body = {
	    .source.ptr = s, .read_callback = read_body};
	nghttp2_nv nv[4 + HEADERS_MAX];
	size_t n = 0;

	nv[n++] = header(":method", span_str(r->method));
	nv[n++] = header(":scheme", span_str("https"));
	nv[n++] = header(":authority", span_str(c->host));
	nv[n++] = header(":path", span_str(r->path));
	for (size_t i = 0; i < r->headers_n && i < HEADERS_MAX; i++)
		nv[n++] = header(r->headers[i].name, r->headers[i].value);
	return nghttp2_submit_request(
	    c->h2, NULL, nv, n, r->has_body ? &body : NULL, s);
}

int32_t h2_client_ask(struct h2_client *c, const struct h2_request *r)
{
	struct stream *s;
	int32_t id;

	if (c->h2 == NULL || c->leaving || (s = calloc(1, sizeof(*s))) == NULL)
		return 0;
	if (!buf_add_span(&s->body, r->body) || (id = submit(c, s, r)) <= 0) {
		buf_free(&s->body);
		free(s);
		return 0;
	}
	s->r = *r;
	s->next = c->streams;
	if (c->streams != NULL)
		c->streams->prev = s;
	c->streams = s;
	event_active(c->wake, EV_TIMEOUT, 0);
	return id;
}

void h2_client_cancel(struct h2_client *c, int32_t request)
{
	if (c->h2 == NULL)
		return;
	nghttp2_submit_rst_stream(
	    c->h2, NGHTTP2_FLAG_NONE, request, NGHTTP2_CANCEL);
	event_active(c->wake, EV_TIMEOUT, 0);
}

void h2_client_ping(struct h2_client *c)
{
	if (c->h2 == NULL)
		return;
	nghttp2_submit_ping(c->h2, NGHTTP2_FLAG_NONE, NULL);
	event_active(c->wake, EV_TIMEOUT, 0);
}

bool h2_client_stands(const struct h2_client *c)
{
	return c->h2 != NULL;
}

bool h2_client_is_leaving(const struct h2_client *c)
{
	return c->leaving;
}

uint64_t h2_client_heard_ms(const struct h2_client *c)
{
	return c->heard_ms;
}
