#include "kube/write_rate.h"

#define PAUSE_MAX_S 32 /* whatever Retry-After says */
/* A limit that is too high costs a pause of a second in each such interval. */
#define DOUBLE_MS 5000

static unsigned grown(const struct write_rate *r, uint64_t now_ms)
{
	unsigned limit = r->limit == 0 ? WRITE_RATE_MAX : r->limit;

	for (uint64_t ms = r->resume_ms + DOUBLE_MS;
	     ms <= now_ms && limit < WRITE_RATE_MAX; ms += DOUBLE_MS)
		limit *= 2;
	return limit < WRITE_RATE_MAX ? limit : WRITE_RATE_MAX;
}

unsigned write_rate_limit(const struct write_rate *r, uint64_t now_ms)
{
	return now_ms < r->resume_ms ? 0 : grown(r, now_ms);
}

bool write_rate_throttle(struct write_rate *r, unsigned others,
    unsigned retry_after_s, uint64_t now_ms)
{
	unsigned was = grown(r, now_ms);
	unsigned pause_s = retry_after_s > 0 ? retry_after_s : 1;

	if (pause_s > PAUSE_MAX_S)
		pause_s = PAUSE_MAX_S;
	r->limit = others > 0 && others < was ? others : was;
	r->resume_ms = now_ms + 1000ULL * pause_s;
	return was == WRITE_RATE_MAX && r->limit < was;
}
