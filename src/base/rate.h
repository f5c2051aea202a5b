/* rate.h -- How often something has happened lately.  Starts as {0}; not
 * thread-safe.  All calls for one rate name the same window. */
#ifndef QUORATE_BASE_RATE_H
#define QUORATE_BASE_RATE_H

#include <stdint.h>

struct rate {
	uint64_t since_ms;
	uint64_t current, previous; /* in the windows after and before that */
};

void rate_add(struct rate *r, uint64_t window_ms, uint64_t now_ms);
/* In the window that ends now, if the events came evenly.  It is 0 after two
 * windows without any. */
uint64_t rate_count(struct rate *r, uint64_t window_ms, uint64_t now_ms);

#endif
