/* h2_client.h -- requests to another server: one connection of HTTP/2 over TLS.
 * Belongs to the thread of its event base. */
#ifndef QUORATE_HTTP_H2_CLIENT_H
#define QUORATE_HTTP_H2_CLIENT_H

#include "http/client/dial.h"

struct h2_client;

struct h2_header {
	const char *name; /* lower case */
	struct span value;
};

struct h2_request {
	const char *method, *path;
	const struct h2_header *headers;
	size_t headers_n;
	bool has_body;
	struct span body;
	/* Headers of the answer, ":status" among them, and its trailers.  Those
	 * of an interim response are skipped. */
	void (*header)(void *arg, struct span name, struct span value);
	/* Bytes of its body.  False: that is enough, the answer ends here. */
	bool (*some)(void *arg, struct span bytes);
	/* Once, whatever happens.  whole: the answer came to its end. */
	void (*done)(void *arg, bool whole);
	/* If not NULL, it is called in place of done when the server did not
	 * process the request, which is then safe to resend (RFC 9113 8.7). */
	void (*refused)(void *arg);
	void *arg;
};

/* Takes the connected socket fd, also if it fails, and begins TLS.  turned is
 * called with NULL when the connection stands, and with the reason when it has
 * ended, where h2_client_close may be called; not from within h2_client_open. */
enum code h2_client_open(struct h2_client **out, const struct dial *d, int fd,
    void (*turned)(void *arg, const char *why), void *arg,
    struct err *e) MUST_CHECK;
/* Ends all requests first.  Not from within header, some or done.  NULL is
 * fine. */
void h2_client_close(struct h2_client *c);

/* Everything is copied.  Its number, to h2_client_cancel; 0: it does not stand,
 * it is leaving, or memory is short, and done is not called. */
int32_t h2_client_ask(struct h2_client *c, const struct h2_request *r);
void h2_client_cancel(struct h2_client *c, int32_t request);
bool h2_client_stands(const struct h2_client *c);
/* The server sent GOAWAY (RFC 9113 6.8).  The connection takes no new requests,
 * and ends when those that the server accepted are complete. */
bool h2_client_is_leaving(const struct h2_client *c);
/* Makes the server say something. */
void h2_client_ping(struct h2_client *c);
uint64_t h2_client_heard_ms(const struct h2_client *c);

#endif
