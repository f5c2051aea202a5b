/* url.h -- the address of somebody else's HTTP server.  Pure. */
#ifndef QUORATE_BASE_URL_H
#define QUORATE_BASE_URL_H

#include "base/buf.h"

#define URL_MAX 1000        /* bytes */
#define URL_TARGET_MAX 8000 /* bytes (RFC 9110 §4.1) */

struct url { /* borrows from its text */
	bool tls;
	struct span authority; /* host, and the port if it is given */
	struct span host;      /* IPv6 in brackets */
	uint16_t port;
	struct span path; /* with the query; may be empty */
};

/* http[s]://HOST[:PORT][/PATH] (RFC 9110 §4.2), without user or fragment.
 * Apply rules depend on what this accepts.  E_INVAL. */
enum code url_parse(
    struct span text, struct url *out, struct err *e) MUST_CHECK;

/* Likewise, for a URL to fetch: it may be longer, and its path may begin with
 * the query.  E_UNSUPPORTED. */
enum code url_parse_target(
    struct span text, struct url *out, struct err *e) MUST_CHECK;

/* Appends the URL that `reference` means, as a certificate or a Location header
 * has it: with its scheme in lower case, without its fragment, and with spaces
 * and other bytes that are not printable ASCII percent-encoded.  Unless `base`
 * is NULL, it is relative to that and loses its dot segments (RFC 3986 §5.2).
 * Check the buffer afterward. */
void url_resolve(
    struct buf *out, const struct url *base, struct span reference);

/* Appends "&NAME=VALUE", with the value percent-encoded (RFC 3986 §2.1).  Check
 * the buffer afterward. */
void url_query_add(struct buf *out, const char *name, struct span value);

#endif
