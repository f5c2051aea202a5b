/* lookup.h -- The addresses of a host, from the system's resolver (ADR 97).
 * Any thread may call this.  A host is a name, or an address with or without
 * brackets. */
#ifndef QUORATE_NET_LOOKUP_H
#define QUORATE_NET_LOOKUP_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

#define LOOKUP_MAX 64
#define ADDRESS_ROOM 64 /* an IPv6 address with its zone */
struct addresses {
	char text[LOOKUP_MAX][ADDRESS_ROOM]; /* numeric, without brackets */
	unsigned n;
};

/* Does nothing if the list has that address, or is full. */
void addresses_add(struct addresses *list, const char *text);

/* A look-up in progress.  Begin with zeros; there is nothing to free. */
struct lookup {
	/* The first `fresh` are this look-up's.  The rest are from the last
	 * good answer, and are there only until a complete answer replaces
	 * them. */
	struct addresses at;
	unsigned fresh;
	bool done;
	/* Set if it is done without a fresh address.  E_NOTFOUND: the name does
	 * not exist, or has no address.  E_UNAVAILABLE: that is not known. */
	struct err fault;
	uint64_t began; /* private */
};

/* Begins or updates l, and never blocks.  An answer that comes after the caller
 * has stopped polling still becomes the last good answer. */
void lookup_poll(struct lookup *l, const char *host);
/* When to poll again, after waiting for so long. */
unsigned lookup_pause_ms(uint64_t waited_ms);
/* Ends l because the caller's deadline of ms has passed. */
void lookup_expire(struct lookup *l, const char *host, unsigned ms);

/* Blocks for ms at most.  It gives at least one address.  They are fresh, or
 * came too late for the previous call; a family whose query failed keeps its
 * last good answer.  Errors: as `fault` above. */
enum code lookup(struct addresses *out, const char *host, unsigned ms,
    struct err *e) MUST_CHECK;

#endif
