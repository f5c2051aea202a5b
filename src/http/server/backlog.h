/* backlog.h -- Keeps a TLS port useful when more clients come than it can
 * serve.
 *
 * They wait in the kernel's accept queue, which costs this process nothing.  A
 * client that has left, or is about to, gets no handshake.  While the wait is
 * long, the queue is shortened to what the port serves in BACKLOG_WAIT_MS.  The
 * kernel then ignores further clients, which repeat their SYN; a reset would
 * only make them dial sooner.
 *
 * A connection that has been accepted holds no place here, so one that stays
 * silent keeps nobody out.  It belongs to the port's thread. */
#ifndef QUORATE_HTTP_SERVER_BACKLOG_H
#define QUORATE_HTTP_SERVER_BACKLOG_H

#include <event2/event.h>

#include "base/err.h"

/* New agents of a whole mesh wait here; for who finds no place the next chance
 * is a second later, then three, seven and fifteen. */
#define BACKLOG_MAX 4096
#define BACKLOG_WAIT_MS 3000

struct backlog;

/* fd listens, and outlives the result.  NULL: out of memory. */
struct backlog *backlog_new(struct event_base *base, int fd);
void backlog_free(struct backlog *b); /* NULL is fine */

struct backlog_entry {
	bool is_stale;    /* close it */
	unsigned wait_ms; /* in the queue */
	/* If that was long, how many wait behind it.  All came meanwhile. */
	unsigned behind;
};
/* fd has just been accepted. */
struct backlog_entry backlog_take(struct backlog *b, int fd);

#endif
