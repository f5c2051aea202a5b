/* dialer.h -- Runs a race (net/race.h) in an event loop, and hands out sockets
 * that are ready for TLS.  Belongs to the thread of its event base. */
#ifndef QUORATE_HTTP_DIALER_H
#define QUORATE_HTTP_DIALER_H

#include <event2/event.h>

#include "net/race.h"

struct dialer_config {
	struct event_base *base;
	struct race_config to;
	/* Called from the loop, once for dialer_open and for each dialer_next.
	 * It owns fd, and may close the dialer.  -1: see race_fault. */
	void (*done)(void *arg, int fd);
	void *arg;
};

struct dialer;

enum code dialer_open(struct dialer **out, const struct dialer_config *c,
    struct err *e) MUST_CHECK;
void dialer_close(struct dialer *d); /* NULL is fine */
/* The last socket failed in that step: go on with the other addresses. */
void dialer_next(struct dialer *d, const char *step, const char *why);
const struct race *dialer_race(const struct dialer *d);

#endif
