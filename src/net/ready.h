/* ready.h -- Waits for one socket.  Any thread. */
#ifndef QUORATE_NET_READY_H
#define QUORATE_NET_READY_H

#include <poll.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"

/* events: as for poll().  until_ms: by clock_mono_ms(). */
static inline bool socket_is_ready(int fd, short events, uint64_t until_ms)
{
	struct pollfd p = {.fd = fd, .events = events};
	uint64_t now_ms = clock_mono_ms();

	return now_ms < until_ms && poll(&p, 1, (int)(until_ms - now_ms)) == 1;
}

#endif
