/* outbound.h -- Connects to an HTTP server through its proxy or directly, and
 * takes the other way if one fails (ADR 98).  It is used like a dialer
 * (dialer.h), and belongs to the thread of its event base. */
#ifndef QUORATE_HTTP_OUTBOUND_H
#define QUORATE_HTTP_OUTBOUND_H

#include "http/client/dialer.h"
#include "http/client/egress.h"

/* Everything is copied. */
struct outbound_config {
	struct dialer_config dialer; /* to the server, by its host */
	/* If this names a proxy, that is the only way.  Otherwise, or with
	 * NULL, the environment decides. */
	const struct egress *proxy;
	bool plain; /* no TLS: a proxy gets the request, instead of CONNECT */
	bool direct_first; /* the proxy is used only after that has failed */
	bool direct_only;  /* the environment is ignored */
};

struct outbound;

enum code outbound_open(struct outbound **out, const struct outbound_config *c,
    struct err *e) MUST_CHECK;
void outbound_close(struct outbound *r); /* NULL is fine */
/* The last socket failed in that step: go on with what is left. */
void outbound_next(struct outbound *r, const char *step, const struct err *why);
/* A request may have arrived, so outbound_next must not take the other way, nor
 * another address of the proxy. */
void outbound_commit(struct outbound *r);

bool outbound_has_proxy(const struct outbound *r);
/* The proxy of the last socket, until outbound_close; NULL if it is direct. */
const struct egress *outbound_proxy(const struct outbound *r);
/* The race of the direct way; NULL if there is none, or the proxy has won. */
const struct race *outbound_direct(const struct outbound *r);
/* Says how each way has failed, and returns an error code. */
enum code outbound_fault(const struct outbound *r, struct err *e);
/* Might a longer lookup_ms help?  A proxy's look-up counts too. */
bool outbound_lookup_expired(const struct outbound *r);

#endif
