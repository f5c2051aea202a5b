/* twins.h -- Notices two processes that speak with one peer's key.  A peer has
 * one connection, so they keep taking it from each other.  After a restart, the
 * earlier process does not come back.  Pure; not thread-safe. */
#ifndef QUORATE_MESH_TWINS_H
#define QUORATE_MESH_TWINS_H

#include <stdbool.h>
#include <stdint.h>

#define TWINS_BOOTS 4
#define TWINS_HOST_ROOM 48

/* Begins as all zero. */
struct twins {
	struct twin {
		uint64_t boot;
		char host[TWINS_HOST_ROOM]; /* empty: the row is free */
	} seen[TWINS_BOOTS];                /* the latest first */
	/* The first and the last time that an earlier process came back. */
	uint64_t first_ms, last_ms;
};

/* A new connection from that host has shown the peer's key. */
void twins_note(
    struct twins *t, uint64_t boot, const char *host, uint64_t now_ms);
/* If so, t->seen[0] and t->seen[1] are the two. */
bool twins_are_running(const struct twins *t, uint64_t now_ms);

#endif
