/* backlog.h -- Tells which connections of a TLS port are still worth a
 * handshake.
 *
 * Clients wait in the kernel's accept queue, which costs this process nothing.
 * When that queue is long, its first client is the one that is about to give
 * up. So one that has waited most of its time is closed, and the next has
 * enough left. It is not closed earlier, because it would only dial again
 * sooner. */
#ifndef QUORATE_HTTP_SERVER_BACKLOG_H
#define QUORATE_HTTP_SERVER_BACKLOG_H

#include <stdbool.h>

struct backlog_entry {
	bool is_stale;    /* close it */
	unsigned wait_ms; /* in the queue */
	/* How many wait behind it, which all came meanwhile.  It is 0 unless
	 * the wait was long and they are many. */
	unsigned behind;
};

/* fd has just been accepted from the listener. */
struct backlog_entry backlog_take(int listener, int fd, unsigned patience_s);

#endif
