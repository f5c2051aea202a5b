#include "mesh/route.h"

#include <stdio.h>
#include <unistd.h>

#include "base/network.h"

/* A look-up that takes longer goes on, and a later race gets its answer.  This
 * only bounds how long a known address waits to be tried again. */
#define LOOKUP_MS 2000
#define POLL_MS 10 /* nng cannot wait for the race's sockets */

void route_init(struct route *r, struct span host, uint16_t port)
{
	uint8_t octets[16];

	*r = (struct route){.port = port};
	snprintf(r->host, sizeof(r->host), "%.*s", SPAN_ARG(host));
	snprintf(r->target, sizeof(r->target), "%.*s:%u", SPAN_ARG(host), port);
	r->numeric = r->host[0] == '[' || address_octets(host, octets).len > 0;
}

void route_free(struct route *r)
{
	race_free(r->race);
	r->race = NULL;
	r->stood = false;
}

static enum route_next race_lost(struct route *r)
{
	bool refused = race_was_refused(r->race), stood = r->stood;

	race_fault(r->race, &r->fault);
	route_free(r);
	if (stood) /* the next race finds out at once whether it has gone */
		return ROUTE_WAIT;
	return refused ? ROUTE_REFUSED : ROUTE_FAILED;
}

enum route_next route_next(struct route *r, unsigned *wait_ms)
{
	const struct race_config config = {.host = r->host,
	    .port = r->port,
	    .lookup_ms = LOOKUP_MS,
	    .connect_ms = ROUTE_DIAL_MS,
	    .after = r->target};
	struct race_wait w;
	enum race_state state;
	int fd;

	*wait_ms = 1;
	if (r->numeric || r->direct) {
		r->direct = false;
		return ROUTE_DIAL;
	}
	if (r->race == NULL)
		r->race = race_new(&config);
	if (r->race == NULL) {
		err_nomem(&r->fault);
		return ROUTE_FAILED;
	}
	state = race_step(r->race, &fd, &w);
	if (state == RACE_FAILED)
		return race_lost(r);
	if (state == RACE_WAITING) {
		*wait_ms = w.n > 0 && w.ms > POLL_MS ? POLL_MS : w.ms;
		return ROUTE_WAIT;
	}
	close(fd);
	snprintf(r->target, sizeof(r->target), "%s", race_winner(r->race));
	return ROUTE_DIAL;
}

bool route_failed(struct route *r, bool connected, const char *why)
{
	err_set(&r->fault, E_UNAVAILABLE, "%s %s: %s",
	    connected ? "peer handshake with" : "TCP connect to", r->target,
	    why);
	if (r->race != NULL)
		race_reject(
		    r->race, connected ? "peer handshake" : "TCP connect", why);
	return r->race != NULL;
}

void route_ended(struct route *r, bool proven)
{
	if (!proven) {
		r->stood = route_failed(r, true,
		    "the connection did not last; is another node there?");
		return;
	}
	/* Failover waits for this dial's refusal, so DNS must not delay it. */
	route_free(r);
	r->direct = true;
}
