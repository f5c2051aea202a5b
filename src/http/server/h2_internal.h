/* h2_internal.h -- what h2.c, grpc.c and grpc_publish.c share: connections of
 * HTTP/2 and their streams. */
#ifndef QUORATE_HTTP_H2_INTERNAL_H
#define QUORATE_HTTP_H2_INTERNAL_H

#include <nghttp2/nghttp2.h>

#include "http/server/grpc.h"
#include "http/server/internal.h"

struct conn {
	struct link link;
	nghttp2_session *h2; /* NULL until the handshake is done */
	struct grpc_call *calls;
	size_t held; /* bytes of requests not answered yet */
	bool ending; /* GOAWAY was sent */
	bool renewing; /* only a new call postpones its deadline */
	bool pinged; /* and since then nothing came */
};

/* One stream.  Freed when the stream closes. */
struct grpc_call {
	struct conn *conn;
	struct grpc_call *prev, *next;
	int32_t stream;
	/* The request's headers; what is not a known name is dropped. */
	bool post, is_grpc, repeated;
	char path[128]; /* cut to "" if longer */
	const struct grpc_method *method;
	struct buf authorization, clusterid;
	size_t held;     /* bytes, counted in the connection's */
	size_t head;     /* bytes of all headers, as RFC 9113 §6.5.2 counts */
	struct buf body; /* prefix and message, as received */
	bool ended;      /* the client has sent everything */
	bool answered;
	unsigned waits; /* times that the answer was overdue */
	/* Refused before it has ended; literals. */
	const char *refuse_http, *refuse_text;
	int refuse_status;
	size_t dropped; /* bytes received since */
	/* The answer */
	struct buf reply;
	size_t reply_at; /* of the reply or publication */
	/* Instead, to a subscriber: what is on its way, and which of the
	 * thread's publications was the last one begun, from 1. */
	bool subscribed;
	unsigned topic;
	struct grpc_publication *publication;
	uint64_t seen;
	unsigned subscribed_s;
	bool (*is_stale)(const struct grpc_call *call);
	struct event *watch; /* asks that */
	struct event *guard;
};

/* ---- h2.c ---- */

/* Move what the session wants to say into the output, as far as it has room:
 * after every answer that does not come out of the connection's own event, and
 * never inside a callback of nghttp2.  false: the connection is over, and c and
 * its calls are gone. */
bool conn_pump(struct conn *c);

/* ---- grpc.c ---- */

enum code grpc_session(struct conn *c, struct err *e) MUST_CHECK;
void grpc_call_free(struct grpc_call *call);
/* Append prefix and message; false if memory is short. */
bool grpc_frame(struct buf *out, struct span message);
/* Headers of success; body brings the messages, and ends with grpc_end. */
void grpc_respond(struct grpc_call *call, const nghttp2_data_provider *body);
/* What a body's callback returns with its last n bytes: OK follows. */
ssize_t grpc_end(struct grpc_call *call, size_t n, uint32_t *flags);
void grpc_guard(struct grpc_call *call, unsigned ms);

/* ---- grpc_publish.c ---- */

/* Before any call is freed. */
void grpc_unsubscribe(struct grpc_call *call);
/* Its subscribers look anew what there is for them.  conn_pump is due. */
void grpc_resume(struct conn *c);

#endif
