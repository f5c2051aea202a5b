#include "h2_server.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <event2/buffer.h>
#include <event2/bufferevent_ssl.h>
#include <event2/listener.h>
#include <nghttp2/nghttp2.h>
#include <openssl/ssl.h>

#include "../must.h"

#define CONNECTIONS_MAX 64

struct connection {
	struct bufferevent *bev; /* NULL: closed */
	nghttp2_session *h2;
};

struct response {
	char text[100]; /* not sent yet */
	bool begun, last;
};

struct h2_server h2_server;
static struct connection connections[CONNECTIONS_MAX + 1];
static struct response responses[ROWS(h2_server.requests)];
static struct evconnlistener *listener;
static SSL_CTX *tls;

/* ---- Connections ---- */

static void drop(struct connection *c)
{
	if (c->bev == NULL)
		return;
	nghttp2_session_del(c->h2);
	bufferevent_free(c->bev);
	c->bev = NULL;
	h2_server.open--;
}

static void pump(struct connection *c)
{
	const uint8_t *p;
	ssize_t n;

	HOLDS(c->bev != NULL);
	while ((n = nghttp2_session_mem_send(c->h2, &p)) > 0)
		bufferevent_write(c->bev, p, (size_t)n);
}

static void on_readable(struct bufferevent *bev, void *arg)
{
	struct connection *c = arg;
	uint8_t in[4096];
	size_t n;

	while ((n = bufferevent_read(bev, in, sizeof(in))) > 0)
		HOLDS(nghttp2_session_mem_recv(c->h2, in, n) >= 0);
	pump(c);
}

static void on_event(struct bufferevent *bev, short what, void *arg)
{
	(void)bev;
	if ((what & BEV_EVENT_CONNECTED) != 0)
		pump(arg);
	else
		drop(arg);
}

/* ---- Requests ---- */

static int on_header(nghttp2_session *h2, const nghttp2_frame *frame,
    const uint8_t *name, size_t name_len, const uint8_t *value,
    size_t value_len, uint8_t flags, void *arg)
{
	struct served_request *r;

	(void)flags;
	if (!span_eq_str(span_of(name, name_len), ":path"))
		return 0;
	HOLDS(h2_server.requests_n < ROWS(h2_server.requests));
	r = &h2_server.requests[h2_server.requests_n++];
	snprintf(r->path, sizeof(r->path), "%.*s", (int)value_len, value);
	r->connection = (unsigned)((struct connection *)arg - connections);
	r->stream = frame->hd.stream_id;
	return nghttp2_session_set_stream_user_data(h2, r->stream, r);
}

static int on_data(nghttp2_session *h2, uint8_t flags, int32_t stream,
    const uint8_t *p, size_t len, void *arg)
{
	struct served_request *r =
	    nghttp2_session_get_stream_user_data(h2, stream);

	(void)flags;
	(void)arg;
	snprintf(r->body, sizeof(r->body), "%.*s", (int)len, p);
	return 0;
}

static int on_frame(nghttp2_session *h2, const nghttp2_frame *frame, void *arg)
{
	struct served_request *r =
	    nghttp2_session_get_stream_user_data(h2, frame->hd.stream_id);

	(void)arg;
	if (r == NULL || (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) == 0)
		return 0;
	r->complete = true;
	if (!h2_server.refuses)
		return 0;
	return nghttp2_submit_rst_stream(
	    h2, NGHTTP2_FLAG_NONE, r->stream, NGHTTP2_REFUSED_STREAM);
}

static void open_session(struct connection *c)
{
	nghttp2_session_callbacks *cb;

	HOLDS(nghttp2_session_callbacks_new(&cb) == 0);
	nghttp2_session_callbacks_set_on_header_callback(cb, on_header);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(cb, on_data);
	nghttp2_session_callbacks_set_on_frame_recv_callback(cb, on_frame);
	HOLDS(nghttp2_session_server_new(&c->h2, cb, c) == 0);
	nghttp2_session_callbacks_del(cb);
	nghttp2_submit_settings(c->h2, NGHTTP2_FLAG_NONE, NULL, 0);
	if (h2_server.turns_away)
		nghttp2_submit_goaway(
		    c->h2, NGHTTP2_FLAG_NONE, 0, NGHTTP2_NO_ERROR, NULL, 0);
}

static void on_accept(struct evconnlistener *l, evutil_socket_t fd,
    struct sockaddr *from, int len, void *arg)
{
	struct connection *c = &connections[++h2_server.connections];

	(void)from;
	(void)len;
	(void)arg;
	HOLDS(h2_server.connections < CONNECTIONS_MAX);
	if (h2_server.hangs_up > 0) {
		h2_server.hangs_up--;
		close(fd);
		return;
	}
	h2_server.open++;
	c->bev = bufferevent_openssl_socket_new(evconnlistener_get_base(l), fd,
	    SSL_new(tls), BUFFEREVENT_SSL_ACCEPTING, BEV_OPT_CLOSE_ON_FREE);
	open_session(c);
	bufferevent_setcb(c->bev, on_readable, NULL, on_event, c);
	bufferevent_enable(c->bev, EV_READ | EV_WRITE);
}

/* ---- What the test says ---- */

const struct served_request *h2_server_find(const char *path)
{
	for (size_t i = h2_server.requests_n; i-- > 0;)
		if (h2_server.requests[i].complete &&
		    strcmp(h2_server.requests[i].path, path) == 0)
			return &h2_server.requests[i];
	return NULL;
}

size_t h2_server_count(const char *path)
{
	size_t n = 0;

	for (size_t i = 0; i < h2_server.requests_n; i++)
		n += strcmp(h2_server.requests[i].path, path) == 0;
	return n;
}

static ssize_t read_response(nghttp2_session *h2, int32_t stream, uint8_t *out,
    size_t room, uint32_t *flags, nghttp2_data_source *source, void *arg)
{
	struct response *r = source->ptr;
	size_t len = strlen(r->text);

	(void)h2;
	(void)stream;
	(void)arg;
	HOLDS(len <= room);
	if (len == 0 && !r->last)
		return NGHTTP2_ERR_DEFERRED;
	memcpy(out, r->text, len);
	r->text[0] = '\0';
	*flags |= r->last ? NGHTTP2_DATA_FLAG_EOF : 0;
	return (ssize_t)len;
}

void h2_server_answer(const char *path, const char *text, bool last)
{
	static uint8_t name[] = ":status", value[] = "200", none[] = "404";
	const nghttp2_nv status = {name, h2_server.not_found ? none : value,
	    sizeof(name) - 1, sizeof(value) - 1, 0};
	const struct served_request *r = h2_server_find(path);
	nghttp2_data_provider body = {.read_callback = read_response};
	struct response *out;
	struct connection *c;

	HOLDS(r != NULL && connections[r->connection].bev != NULL);
	c = &connections[r->connection];
	body.source.ptr = out = &responses[r - h2_server.requests];
	snprintf(out->text, sizeof(out->text), "%s", text);
	out->last = last;
	if (out->begun)
		nghttp2_session_resume_data(c->h2, r->stream);
	else
		nghttp2_submit_response(c->h2, r->stream, &status, 1, &body);
	out->begun = true;
	pump(c);
}

void h2_server_goaway(const char *last)
{
	const struct served_request *r = h2_server_find(last);

	HOLDS(r != NULL);
	nghttp2_submit_goaway(connections[r->connection].h2, NGHTTP2_FLAG_NONE,
	    r->stream, NGHTTP2_NO_ERROR, NULL, 0);
	pump(&connections[r->connection]);
}

/* Writes past libevent, so the client finds the data and the end together. */
void h2_server_close(unsigned connection)
{
	struct connection *c = &connections[connection];
	struct evbuffer *out = bufferevent_get_output(c->bev);
	SSL *ssl = bufferevent_openssl_get_ssl(c->bev);
	int len = (int)evbuffer_get_length(out);

	if (len > 0)
		HOLDS(SSL_write(ssl, evbuffer_pullup(out, len), len) == len);
	SSL_shutdown(ssl);
	drop(c);
}

void h2_server_freeze(unsigned connection)
{
	bufferevent_disable(connections[connection].bev, EV_READ);
}

/* ---- Life ---- */

static int choose_h2(SSL *ssl, const unsigned char **out, unsigned char *len,
    const unsigned char *in, unsigned in_len, void *arg)
{
	(void)ssl;
	(void)in;
	(void)in_len;
	(void)arg;
	*out = (const unsigned char *)"h2";
	*len = 2;
	return SSL_TLSEXT_ERR_OK;
}

void h2_server_start(struct event_base *base, X509 *const *chain, EVP_PKEY *key)
{
	struct sockaddr_in at = {
	    .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof(at);

	h2_server = (struct h2_server){0};
	memset(responses, 0, sizeof(responses));
	tls = SSL_CTX_new(TLS_server_method());
	HOLDS(SSL_CTX_use_certificate(tls, chain[0]) == 1 &&
	      SSL_CTX_use_PrivateKey(tls, key) == 1);
	while (*++chain != NULL)
		HOLDS(SSL_CTX_add1_chain_cert(tls, *chain) == 1);
	SSL_CTX_set_alpn_select_cb(tls, choose_h2, NULL);
	listener = evconnlistener_new_bind(base, on_accept, NULL,
	    LEV_OPT_CLOSE_ON_FREE, -1, (struct sockaddr *)&at, (int)len);
	HOLDS(listener != NULL && getsockname(evconnlistener_get_fd(listener),
				      (struct sockaddr *)&at, &len) == 0);
	h2_server.port = ntohs(at.sin_port);
}

void h2_server_stop(void)
{
	for (size_t i = 0; i < ROWS(connections); i++)
		drop(&connections[i]);
	if (listener != NULL)
		evconnlistener_free(listener);
	SSL_CTX_free(tls);
	listener = NULL;
	tls = NULL;
}
