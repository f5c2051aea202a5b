/* h2_server.h -- an HTTP/2 server with TLS on loopback, in the test's own event
 * loop.  Requests wait until the test answers them. */
#ifndef QUORATE_TESTS_KUBE_H2_SERVER_H
#define QUORATE_TESTS_KUBE_H2_SERVER_H

#include <event2/event.h>
#include <openssl/x509.h>

#include "base/buf.h"

/* A request as it arrived.  One that is sent again is a new one. */
struct served_request {
	char path[100], body[100];
	unsigned connection; /* counted from 1 */
	int32_t stream;
	bool complete;
};

struct h2_server {
	uint16_t port;
	unsigned connections; /* accepted so far */
	unsigned open;        /* of them */
	struct served_request requests[64];
	size_t requests_n;
	/* Set by the test: */
	unsigned hangs_up; /* on so many of the next connections */
	bool not_found;    /* status 404 in place of 200 */
	bool turns_away;   /* GOAWAY, before any request, on each connection */
	bool refuses;      /* REFUSED_STREAM for each request */
};
extern struct h2_server h2_server;

/* chain ends with NULL, and begins with the certificate of key. */
void h2_server_start(
    struct event_base *base, X509 *const *chain, EVP_PKEY *key);
void h2_server_stop(void);

/* The newest complete request for that path; NULL. */
const struct served_request *h2_server_find(const char *path);
size_t h2_server_count(const char *path);
/* Sends status 200 unless it has, and more of the body; last: that ends it. */
void h2_server_answer(const char *path, const char *text, bool last);
/* last: the newest request that it accepts. */
void h2_server_goaway(const char *last);
/* Closes that connection as soon as all is written. */
void h2_server_close(unsigned connection);
/* It reads nothing more from that connection. */
void h2_server_freeze(unsigned connection);

#endif
