/* route.h -- Chooses the numeric address that a lane dials next (ADR 97).
 * nng cannot adopt a socket, so the race's winner is closed and dialed again.
 * Belongs to the lane's chain of callbacks; nothing here blocks. */
#ifndef QUORATE_MESH_ROUTE_H
#define QUORATE_MESH_ROUTE_H

#include "mesh/mesh.h"
#include "net/race.h"

#define ROUTE_DIAL_MS 1000 /* each of: connecting, both greetings */

struct route {
	char target[MESH_ADDRESS_MAX + sizeof(":65535")]; /* "address:port" */
	struct err fault;                                 /* the latest */
	/* private: */
	char host[MESH_ADDRESS_MAX + 1];
	uint16_t port;
	struct race *race; /* kept until its winner has proved right */
	bool numeric;
	bool direct; /* dial target once more, without a race */
	bool stood;  /* a winner of this race has greeted */
};

enum route_next {
	ROUTE_DIAL,    /* target */
	ROUTE_WAIT,    /* ask again after *wait_ms */
	ROUTE_FAILED,  /* see fault */
	ROUTE_REFUSED, /* the same, and nothing listens at any address */
};

void route_init(struct route *r, struct span host, uint16_t port);
void route_free(struct route *r);
enum route_next route_next(struct route *r, unsigned *wait_ms);
/* The dial or, if connected, the greeting failed.  Returns true if the race
 * goes on, and else see fault. */
bool route_failed(struct route *r, bool connected, const char *why);
/* A connection has ended.  proven: it is known to have led to the peer.
 * Otherwise this sets fault, and the other addresses come first. */
void route_ended(struct route *r, bool proven);

#endif
