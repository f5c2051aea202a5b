/* request.h -- Writes the head of an HTTP/1.1 request (RFC 9112 §3).  Pure. */
#ifndef QUORATE_HTTP_REQUEST_H
#define QUORATE_HTTP_REQUEST_H

#include "base/buf.h"

#define REQUEST_AGENT "quorate/" QUORATE_VERSION

/* A header whose value is NULL or empty is left out. */
struct request_head {
	const char *method, *target;
	const char *host; /* with the port, if that is to be sent */
	bool absolute;    /* for a proxy without a tunnel (§3.2.2) */
	const char *agent, *type, *authorization, *proxy_authorization;
	bool uncached; /* caches are to ask the origin */
	bool last;     /* of its connection */
	size_t body_len;
};

/* Appends the head.  Errors: E_INVAL if a value has a line break; E_NOMEM. */
enum code request_write(
    struct buf *out, const struct request_head *h, struct err *e) MUST_CHECK;

#endif
