/* egress.h -- Chooses the HTTP proxy for a server, and reads and writes the
 * messages of CONNECT (docs/how-to/network.md).  No I/O; any thread.
 * No text here quotes a proxy's URL or response, which may hold a password. */
#ifndef QUORATE_HTTP_EGRESS_H
#define QUORATE_HTTP_EGRESS_H

#include "base/url.h"

#define EGRESS_URL_MAX 2048   /* bytes */
#define EGRESS_HEAD_MAX 16384 /* bytes of the response to CONNECT */
#define EGRESS_BAD_PASSWORD                                                    \
	"HTTP 407: it refuses the password, or Basic authentication"

/* All zero: there is no proxy. */
struct egress {
	const char *setting; /* that names it, such as "HTTPS_PROXY" */
	const char *fault;   /* why that setting is unusable, or NULL */
	char host[256];      /* IPv6 in brackets */
	uint16_t port;
	char
	    authorization[EGRESS_URL_MAX * 4 / 3 + 16]; /* "Basic ...", or "" */
};

/* [http://][USER[:PASSWORD]@]HOST[:PORT][/PATH]; a blank text names no proxy.
 * setting is a constant. */
void egress_parse(struct egress *out, const char *setting, struct span text);

/* Whether the host is loopback, or matches this value of NO_PROXY.  Takes
 * linear time, and skips malformed entries. */
bool egress_exempts(struct span no_proxy, const char *host, uint16_t port);

void egress_from_environment(
    struct egress *out, bool tls, const char *host, uint16_t port);
/* egress_from_environment then calls `warn` the first time that it chooses each
 * unusable setting.  Not thread-safe. */
void egress_on_unusable(void (*warn)(const char *setting, const char *why));

/* Appends the request (RFC 9110 §9.3.6).  Errors: those of request_write. */
enum code egress_connect_request(struct buf *out, const struct egress *p,
    const char *host, uint16_t port, struct err *e) MUST_CHECK;

/* Judges all that the proxy has sent so far.  E_OK: the tunnel is open.
 * E_STALE: more is to come.  E_UNAVAILABLE. */
enum code egress_connect_response(
    const struct egress *p, struct span got, struct err *e) MUST_CHECK;

/* Explains an error status of the proxy.  Returns E_UNAVAILABLE. */
enum code egress_refused(const struct egress *p, int status, struct err *e);

#endif
