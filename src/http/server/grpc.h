/* grpc.h -- gRPC over HTTP/2 as those see it who answer: calls with one answer,
 * and calls that stay and get each publication.  All of it belongs to the
 * call's thread, where nothing else is said. */
#ifndef QUORATE_HTTP_GRPC_H
#define QUORATE_HTTP_GRPC_H

#include "http/server/http.h"

struct grpc_call;

struct grpc_method {
	const char *path; /* /PACKAGE.SERVICE/METHOD */
	/* Answers, now or later; message lives until it returns. */
	void (*handle)(struct grpc_call *call, struct span message);
	/* Both sides may send any number of messages: handle gets each, and
	 * subscribes the call, or fails it. */
	bool stream;
};
struct grpc_service {
	const struct grpc_method *methods;
	size_t n;
};

void *grpc_ctx(const struct grpc_call *call); /* of server_new */
struct link *grpc_link(const struct grpc_call *call);
/* Headers; empty if they are not there, and once handle() has returned. */
struct span grpc_authorization(const struct grpc_call *call);
struct span grpc_clusterid(const struct grpc_call *call);

/* Send the message, or a status (Trailers-Only).  Once a call. */
void grpc_reply(struct grpc_call *call, struct span message);
void grpc_fail_err(struct grpc_call *call, enum code rc, const struct err *e);

/* The client is to connect anew for later calls, and so perhaps reaches another
 * node: GOAWAY.  Calls under way are still answered; subscriptions end. */
void grpc_goodbye(struct grpc_call *call);

/* An answer on its way from another thread: what carries it begins with one. */
struct grpc_later {
	struct mail mail;
	struct mailbox *box;
	uint32_t slot;
	uint64_t generation;
	int32_t stream;
	/* On the call's thread; NULL if nobody waits any more.  Owns l. */
	void (*then)(struct grpc_later *l, struct grpc_call *call);
};
void grpc_later(struct grpc_later *l, const struct grpc_call *call,
    void (*then)(struct grpc_later *l, struct grpc_call *call));
void grpc_return(struct grpc_later *l); /* any thread */

/* ---- Streams ---- */

#define GRPC_TOPICS 2 /* independent series of publications, from 0 */

/* From now on the client gets the newest publication of this topic, and each
 * that comes while it keeps up.  The call ends with the client, or with the
 * server, or as by grpc_goodbye once is_stale, which is asked every few
 * seconds, says that publications no longer come. */
void grpc_subscribe(struct grpc_call *call, unsigned topic,
    bool (*is_stale)(const struct grpc_call *call));
bool grpc_is_subscribed(const struct grpc_call *call);
unsigned grpc_topic(const struct grpc_call *call);
/* Of the whole process; any thread. */
size_t grpc_subscribers(unsigned topic);
/* For how long, as of the last time that is_stale was asked. */
unsigned grpc_subscribed_s(const struct grpc_call *call);

/* A message for all subscribers of a topic; any thread. */
struct grpc_publication;
/* NULL if memory is short. */
struct grpc_publication *grpc_publication_new(
    unsigned topic, struct span message);
struct grpc_publication *grpc_publication_ref(struct grpc_publication *p);
void grpc_publication_unref(struct grpc_publication *p); /* NULL is fine */
/* Instead of the one before it; any thread. */
enum code grpc_publish(
    struct server *s, struct grpc_publication *p, struct err *e) MUST_CHECK;

#endif
