/* tunnel.h -- Asks a proxy for a tunnel with CONNECT.  Belongs to the thread of
 * its event base. */
#ifndef QUORATE_HTTP_TUNNEL_H
#define QUORATE_HTTP_TUNNEL_H

#include <event2/event.h>

#include "http/client/egress.h"

struct tunnel_config {
	struct event_base *base;
	const struct egress *proxy; /* borrowed until tunnel_close */
	const char *host;           /* the proxy resolves it */
	uint16_t port;
	unsigned wait_ms; /* for the whole response; then why is E_TIMEOUT */
	/* Called once, from the loop.  It owns fd, which is -1 after a failure,
	 * and may close the tunnel. */
	void (*done)(void *arg, int fd, const struct err *why);
	void *arg;
};

struct tunnel;

/* Takes fd, a new connection to the proxy, also if it fails. */
enum code tunnel_open(struct tunnel **out, const struct tunnel_config *c,
    int fd, struct err *e) MUST_CHECK;
void tunnel_close(struct tunnel *t); /* NULL is fine */

#endif
