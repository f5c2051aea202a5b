#include "base/backoff.h"

#include "base/clock.h"

uint64_t backoff_next_ms(uint64_t last_ms, uint64_t first_ms, uint64_t max_ms)
{
	if (last_ms == 0)
		return first_ms < max_ms ? first_ms : max_ms;
	return last_ms <= max_ms / 2 ? 2 * last_ms : max_ms;
}

uint64_t backoff_nth_ms(unsigned earlier, uint64_t first_ms, uint64_t max_ms)
{
	return earlier < 64 && first_ms <= max_ms >> earlier
		   ? first_ms << earlier
		   : max_ms;
}

uint64_t backoff_jitter_ms(uint64_t pause_ms)
{
	return pause_ms - random_u64() % (pause_ms / 2 + 1);
}
