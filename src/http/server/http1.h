/* http1.h -- the head of an HTTP/1.1 request (RFC 9112).  Pure.  What two
 * readers might take differently is refused: there may be one in front of us.
 */
#ifndef QUORATE_HTTP_HTTP1_H
#define QUORATE_HTTP_HTTP1_H

#include "base/buf.h"

enum http1_method { HTTP1_GET, HTTP1_HEAD, HTTP1_POST, HTTP1_PUT, HTTP1_OTHER };
extern const char *const http1_methods[HTTP1_OTHER];

/* Spans borrow from the text. */
struct http1_request {
	enum http1_method method;
	struct span path, query; /* as sent; query without its '?' */
	struct span content_type, if_none_match, authorization;
	struct span vault_token;              /* X-Vault-Token */
	struct span host, origin, fetch_site; /* who sends a browser here */
	bool has_user_agent;
	bool vault_request; /* X-Vault-Request, which Vault's clients send */
	size_t body_len;
	bool chunked; /* then body_len is 0 */
	bool keep;    /* the connection goes on after the answer */
	bool expects; /* 100-continue, before it sends the body */
};

/* text: from the request line to the empty line, both included.  On an error
 * *status is the HTTP status to answer with. */
enum code http1_parse(struct span text, struct http1_request *out, int *status,
    struct err *e) MUST_CHECK;

#endif
