/* h1_client.h -- One connection of HTTP/1.1 on a socket of the dialer, with one
 * request at a time.  It has no deadlines, and never reconnects.  Belongs to
 * the thread of its event base. */
#ifndef QUORATE_HTTP_H1_CLIENT_H
#define QUORATE_HTTP_H1_CLIENT_H

#include "http/client/dial.h"
#include "http/message/request.h"
#include "http/message/response.h"

struct h1_client;

/* The callbacks run in the loop, and must not close the client. */
struct h1_request {
	struct request_head head; /* its body_len is ignored */
	struct span body;
	/* The caller's, with its body_max set; borrowed until the request ends.
	 */
	struct response *response;
	/* The TLS handshake is done, and the request is about to leave. */
	void (*shaken)(void *arg);
	/* The request has ended.  why is NULL if the response is complete. */
	void (*done)(void *arg, const char *why);
	void *arg;
};

enum h1_transport {
	H1_PLAIN, /* of the dial, only the event base is used */
	H1_TLS,
	H1_TLS_LAX, /* a body may end with the connection, without close_notify
		     */
};

/* Takes the connected socket fd, also if it fails. */
enum code h1_client_open(struct h1_client **out, const struct dial *d,
    enum h1_transport transport, int fd, struct err *e) MUST_CHECK;
/* Abandons a request without a callback.  NULL is fine. */
void h1_client_close(struct h1_client *c);

/* Head and body are copied.  Ask before the loop runs with a new client, and
 * later only if it is ready.  After an error no callback comes, and the client
 * is only good for closing.  Errors: those of request_write. */
enum code h1_client_ask(
    struct h1_client *c, const struct h1_request *r, struct err *e) MUST_CHECK;
/* Whether it can take another request.  This runs the loop once without
 * blocking, to learn what the server has done meanwhile. */
bool h1_client_is_ready(struct h1_client *c);

#endif
