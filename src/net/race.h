/* race.h -- From a host to a connected TCP socket, as in RFC 8305 (ADR 97).
 * Every outgoing connection begins here.  A race has no thread or event loop:
 * its owner steps it, from one thread at a time. */
#ifndef QUORATE_NET_RACE_H
#define QUORATE_NET_RACE_H

#include <poll.h>

#include "net/lookup.h"

/* Enough for two silent name servers at resolv.conf's default timeout. */
#define RACE_LOOKUP_MS 12000
#define RACE_ENDPOINT_ROOM (ADDRESS_ROOM + sizeof("[]:65535"))

/* Everything is copied. */
struct race_config {
	const char *host;
	/* Not NULL: exactly these, at least one, and host is not looked up. */
	const struct addresses *only;
	uint16_t port;
	unsigned lookup_ms;  /* 0: RACE_LOOKUP_MS */
	unsigned connect_ms; /* for each address */
	/* The server proves nothing, so no earlier answer of DNS is used. */
	bool fresh_only;
	/* An earlier race_winner that failed: begin with the address after it.
	 * May be NULL or empty. */
	const char *after;
};

enum race_state {
	RACE_WAITING,
	RACE_CONNECTED,
	RACE_FAILED, /* no address is left */
};

/* Step again when one of these is ready, or after ms.  The next step may close
 * any of them. */
struct race_wait {
	struct pollfd fds[LOOKUP_MAX];
	unsigned n, ms;
};

struct race;

/* NULL: memory is short. */
struct race *race_new(const struct race_config *c);
void race_free(struct race *r); /* NULL is fine */

/* Never blocks.  RACE_CONNECTED: *fd is a non-blocking socket, and the
 * caller's. If it turns out to be useless, call race_reject and step on. */
enum race_state race_step(struct race *r, int *fd, struct race_wait *wait);
/* Steps and blocks.  Returns the socket, or -1 if the race has failed. */
int race_run(struct race *r, uint64_t until_ms);

/* "address:port" of the last socket, with brackets for IPv6; or empty. */
const char *race_winner(const struct race *r);
/* Records why that socket was useless.  step: such as "TLS handshake". */
void race_reject(struct race *r, const char *step, const char *why);

/* Names the step that failed, for each address as far as the text has room.
 * Returns E_NOTFOUND if there is no such name, and else E_UNAVAILABLE. */
enum code race_fault(const struct race *r, struct err *e);
/* Did every address refuse the connection? */
bool race_was_refused(const struct race *r);
/* Did lookup_ms pass before any answer came? */
bool race_lookup_expired(const struct race *r);

#endif
