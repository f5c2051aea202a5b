/* write_rate.h -- How many writes may be under way at an API server.
 *
 * API Priority and Fairness admits a number of requests at a time, answers 429
 * to the others, and asks for longer pauses while that goes on.  So a 429
 * lowers the limit to what the server has admitted.  The limit then doubles at
 * intervals.  Times are monotonic; starts as {0}. */
#ifndef QUORATE_KUBE_WRITE_RATE_H
#define QUORATE_KUBE_WRITE_RATE_H

#include "base/buf.h"

#define WRITE_RATE_MAX 32

struct write_rate {
	unsigned limit;     /* at resume_ms; 0: it was never throttled */
	uint64_t resume_ms; /* nothing is written before */
};

/* 0 during a pause. */
unsigned write_rate_limit(const struct write_rate *r, uint64_t now_ms);

/* The server has throttled a write, while so many others were under way.
 * Without others, the cause is not their number, and there is only a pause.
 * retry_after_s: its Retry-After, or 0.  True: this ends the full rate. */
bool write_rate_throttle(struct write_rate *r, unsigned others,
    unsigned retry_after_s, uint64_t now_ms);

#endif
