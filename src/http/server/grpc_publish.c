/* grpc_publish.c -- gRPC calls that stay: each is sent the newest publication
 * of its topic, and the next as soon as there is one.
 *
 * A client that is slow gets fewer of them, not older ones: only what it is
 * being sent is kept for it, and that is shared by all. */
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "http/server/h2_internal.h"

#define SWEEP 64  /* connections a turn, so that other calls are not kept */
#define WATCH_S 2 /* between two questions whether publications still come */
/* A proxy can lose a stream and still answer pings, so a subscription ends
 * after this time, and up to as much again to spread the new ones. */
#define LIFE_S 900
#define RENEW_S 5
/* At once on its way to one client: all of them together are held to a limit,
 * beyond which somebody has to go. */
#define PIECE 8192
_Static_assert(LIMIT_WORKLOADS *(PIECE + 1024) <= LIMIT_HELD,
    "each workload can be sent a piece");

struct grpc_publication {
	_Atomic size_t refs;
	unsigned topic;
	struct buf bytes; /* prefix and message */
};

static _Atomic size_t subscribers[GRPC_TOPICS];

struct grpc_publication *grpc_publication_new(
    unsigned topic, struct span message)
{
	struct grpc_publication *p = calloc(1, sizeof(*p));

	if (p == NULL)
		return NULL;
	p->refs = 1;
	p->topic = topic;
	if (grpc_frame(&p->bytes, message))
		return p;
	grpc_publication_unref(p);
	return NULL;
}

struct grpc_publication *grpc_publication_ref(struct grpc_publication *p)
{
	if (p != NULL)
		atomic_fetch_add(&p->refs, 1);
	return p;
}

void grpc_publication_unref(struct grpc_publication *p)
{
	if (p == NULL || atomic_fetch_sub(&p->refs, 1) != 1)
		return;
	buf_free(&p->bytes);
	free(p);
}

/* ---- To a subscriber ---- */

static bool is_behind(const struct grpc_call *call)
{
	const struct server *s = call->conn->link.port->server;

	return call->subscribed && call->publication == NULL &&
	       call->seen != s->publications[call->topic];
}

static bool is_old(const struct grpc_call *call)
{
	return call->subscribed_s >= LIFE_S + call->conn->link.slot % LIFE_S;
}

/* The end of a lost stream is lost too.  Its client notices only when the
 * connection closes. */
static ssize_t end_old(struct grpc_call *call, uint32_t *flags)
{
	call->conn->renewing = true;
	link_deadline(&call->conn->link, RENEW_S);
	return grpc_end(call, 0, flags);
}

static void begin_next(struct grpc_call *call)
{
	struct server *s = call->conn->link.port->server;

	call->publication = grpc_publication_ref(s->publication[call->topic]);
	call->seen = s->publications[call->topic];
	call->reply_at = 0;
	grpc_guard(call, LIMIT_ANSWER_S * 1000);
}

/* As read_reply in grpc.c, but after the last byte it waits. */
static ssize_t read_publication(nghttp2_session *h2, int32_t stream,
    uint8_t *out, size_t room, uint32_t *flags, nghttp2_data_source *source,
    void *user)
{
	struct grpc_call *call = source->ptr;
	size_t n;

	(void)h2;
	(void)stream;
	(void)user;
	if (is_behind(call))
		begin_next(call);
	if (call->publication == NULL) {
		/* Who has said everything wants one answer. */
		if (call->conn->ending || (call->ended && call->seen != 0))
			return grpc_end(call, 0, flags);
		return is_old(call) ? end_old(call, flags)
				    : NGHTTP2_ERR_DEFERRED;
	}
	n = call->publication->bytes.len - call->reply_at;
	if (n > room)
		n = room;
	if (n > PIECE)
		n = PIECE;
	memcpy(out, call->publication->bytes.p + call->reply_at, n);
	call->reply_at += n;
	if (call->reply_at == call->publication->bytes.len) {
		grpc_publication_unref(call->publication);
		call->publication = NULL;
		evtimer_del(call->guard);
	}
	return (ssize_t)n;
}

/* A timer for each call, and none in the node's loop, which may be what hangs.
 */
static void on_watch(evutil_socket_t fd, short what, void *arg)
{
	struct grpc_call *call = arg;

	(void)fd;
	(void)what;
	call->subscribed_s += WATCH_S;
	if (call->is_stale(call))
		grpc_goodbye(call);
	else if (is_old(call))
		grpc_resume(call->conn);
	else
		return;
	conn_pump(call->conn);
}

void grpc_subscribe(struct grpc_call *call, unsigned topic,
    bool (*is_stale)(const struct grpc_call *call))
{
	const nghttp2_data_provider body = {
	    .source.ptr = call, .read_callback = read_publication};
	const struct timeval every = {.tv_sec = WATCH_S};
	struct err err;

	if (call->answered)
		return;
	call->is_stale = is_stale;
	call->watch = event_new(call->conn->link.port->server->loop.base, -1,
	    EV_PERSIST, on_watch, call);
	if (call->watch == NULL || event_add(call->watch, &every) != 0) {
		grpc_fail_err(call, err_nomem(&err), &err);
		return;
	}
	call->subscribed = true;
	call->topic = topic;
	atomic_fetch_add(&subscribers[topic], 1);
	grpc_respond(call, &body);
	evtimer_del(call->guard);
}

void grpc_unsubscribe(struct grpc_call *call)
{
	if (call->subscribed)
		atomic_fetch_sub(&subscribers[call->topic], 1);
	grpc_publication_unref(call->publication);
	event_drop(&call->watch);
}

size_t grpc_subscribers(unsigned topic)
{
	return atomic_load(&subscribers[topic]);
}

unsigned grpc_topic(const struct grpc_call *call)
{
	return call->topic;
}

bool grpc_is_subscribed(const struct grpc_call *call)
{
	return call->subscribed;
}

unsigned grpc_subscribed_s(const struct grpc_call *call)
{
	return call->subscribed_s;
}

void grpc_resume(struct conn *c)
{
	for (struct grpc_call *call = c->calls; call != NULL; call = call->next)
		if (call->subscribed)
			nghttp2_session_resume_data(c->h2, call->stream);
}

/* ---- To all of them ---- */

struct sweep {
	struct mail mail;
	struct mailbox *box;
	struct grpc_publication *publication; /* NULL: it is the thread's */
	size_t at;                            /* the next slot */
};

static bool is_connection_behind(const struct link *l)
{
	const struct grpc_call *call;

	if (l == NULL || !l->open || l->port->protocol != &grpc_tls)
		return false;
	call = ((const struct conn *)(const void *)l)->calls;
	while (call != NULL && !is_behind(call))
		call = call->next;
	return call != NULL;
}

/* False: there are more. */
static bool go_on(struct sweep *w, struct server *s)
{
	for (int n = 0; w->at < s->size; w->at++) {
		struct conn *c = (struct conn *)(void *)s->slots[w->at];

		if (!is_connection_behind(s->slots[w->at]))
			continue;
		if (n++ == SWEEP)
			return false;
		grpc_resume(c);
		conn_pump(c);
	}
	return true;
}

static void on_sweep(struct mail *m, struct server *s)
{
	struct sweep *w = (struct sweep *)(void *)m;
	struct mailbox *box = w->box;

	if (s != NULL && w->publication != NULL) {
		unsigned topic = w->publication->topic;

		grpc_publication_unref(s->publication[topic]);
		s->publication[topic] = w->publication;
		s->publications[topic]++;
		w->publication = NULL;
	}
	if (s != NULL && !go_on(w, s)) {
		mailbox_post(box, &w->mail);
		return;
	}
	grpc_publication_unref(w->publication);
	free(w);
	mailbox_unref(box);
}

enum code grpc_publish(
    struct server *s, struct grpc_publication *p, struct err *e)
{
	struct sweep *w = calloc(1, sizeof(*w));

	if (w == NULL)
		return err_nomem(e);
	*w = (struct sweep){.mail.run = on_sweep,
	    .box = mailbox_ref(s->loop.box),
	    .publication = grpc_publication_ref(p)};
	mailbox_post(w->box, &w->mail);
	return E_OK;
}
