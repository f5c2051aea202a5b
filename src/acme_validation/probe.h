/* probe.h -- look whether somebody has put a text where only the owner of a
 * name can: ACME's three challenges.  Each blocks for up to some ten seconds a
 * connection; any thread that takes no SIGPIPE.  Nothing that was fetched is in
 * an error.
 */
#ifndef QUORATE_HTTP_PROBE_H
#define QUORATE_HTTP_PROBE_H

#include "http/message/response.h"

struct probe_config {
	char resolver[16]; /* IPv4; "": those of resolv.conf */
	uint16_t resolver_port, http_port, tls_port;
	bool loopback; /* such addresses are dialled too */
};

/* host: a name, or an address.  text: the key authorization (RFC 8555 §8.1).
 * E_NOTFOUND: the name server has nothing, or fails; E_UNAVAILABLE: nothing was
 * reached; E_DENIED: it is not the text. */
typedef enum code probe_fn(const struct probe_config *c, const char *host,
    const char *text, struct err *e) MUST_CHECK;
probe_fn probe_http; /* RFC 8555 §8.3 */
probe_fn probe_dns;  /* §8.4 */
probe_fn probe_alpn; /* RFC 8737 */

/* Feeds r, which is zero at first, with more of an answer.  Has it that body?
 * Pure.  E_STALE: not yet; E_EXISTS: it is at response_redirect(r). */
enum code probe_http_judge(struct response *r, struct span more,
    const char *text, struct err *e) MUST_CHECK;

/* True if no challenge may be validated at that address.  A name's owner
 * chooses it, so loopback, link-local and cloud metadata addresses are refused,
 * and so is anything but 4 or 16 octets.  Pure. */
bool probe_is_near(const struct probe_config *c, struct span ip);

#endif
