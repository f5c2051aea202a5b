#include "node/core/failures.h"

#include "base/shown.h"

#define EXCESS_MAX 100
#define LASTING_MS 5000
#define FORGOTTEN_MS 15000

bool failures_are_recent(const struct failures *f, uint64_t now_ms)
{
	return f->excess > 0 && now_ms - f->last_ms < FORGOTTEN_MS;
}

void failures_add(struct failures *f, const char *why, uint64_t now_ms)
{
	if (!failures_are_recent(f, now_ms))
		*f = (struct failures){.first_ms = now_ms};
	f->excess += f->excess < EXCESS_MAX;
	f->last_ms = now_ms;
	(void)text_fit(f->why, sizeof(f->why), "%s", why);
}

void failures_succeed(struct failures *f)
{
	f->excess -= f->excess > 0;
}

bool failures_last(const struct failures *f, uint64_t now_ms)
{
	return failures_are_recent(f, now_ms) &&
	       f->last_ms - f->first_ms >= LASTING_MS;
}
