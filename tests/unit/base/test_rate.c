#include "../test.h"

#include "base/rate.h"

TEST(a_steady_rate_is_counted_and_then_forgotten)
{
	struct rate r = {0};
	uint64_t now_ms = 50000;

	for (; now_ms < 55000; now_ms += 10) {
		rate_add(&r, 1000, now_ms);
		if (now_ms >= 51000)
			assert_in_range(rate_count(&r, 1000, now_ms), 99, 101);
	}
	assert_in_range(rate_count(&r, 1000, now_ms + 500), 49, 51);
	assert_int_equal(rate_count(&r, 1000, now_ms + 2000), 0);
}
