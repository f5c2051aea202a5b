#include "base/rate.h"

static void roll(struct rate *r, uint64_t window_ms, uint64_t now_ms)
{
	uint64_t age_ms = now_ms - r->since_ms;

	if (age_ms >= 2 * window_ms)
		*r = (struct rate){.since_ms = now_ms};
	else if (age_ms >= window_ms)
		*r = (struct rate){r->since_ms + window_ms, 0, r->current};
}

void rate_add(struct rate *r, uint64_t window_ms, uint64_t now_ms)
{
	roll(r, window_ms, now_ms);
	r->current++;
}

uint64_t rate_count(struct rate *r, uint64_t window_ms, uint64_t now_ms)
{
	roll(r, window_ms, now_ms);
	return r->current +
	       r->previous * (r->since_ms + window_ms - now_ms) / window_ms;
}
