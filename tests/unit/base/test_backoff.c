/* Exponential backoff. */
#include <limits.h>

#include "../test.h"
#include "base/backoff.h"

TEST(pauses_double_and_stay_at_the_maximum)
{
	static const struct {
		uint64_t first_ms, max_ms, pauses_ms[6];
	} rows[] = {
	    {50, 800, {50, 100, 200, 400, 800, 800}},
	    {50, 500, {50, 100, 200, 400, 500, 500}},
	    {1, 5, {1, 2, 4, 5, 5, 5}},
	    {5000, 1000, {1000, 1000, 1000, 1000, 1000, 1000}},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		uint64_t first_ms = rows[i].first_ms, max_ms = rows[i].max_ms;
		uint64_t pause_ms = 0;

		for (unsigned n = 0; n < ROWS(rows[i].pauses_ms); n++) {
			pause_ms = backoff_next_ms(pause_ms, first_ms, max_ms);
			assert_int_equal(pause_ms, rows[i].pauses_ms[n]);
			assert_int_equal(
			    backoff_nth_ms(n, first_ms, max_ms), pause_ms);
		}
	}
}

TEST(no_number_of_failures_overflows_a_pause)
{
	for (unsigned n = 6; n < 200; n++)
		assert_int_equal(backoff_nth_ms(n, 250, 16000), 16000);
	assert_int_equal(backoff_nth_ms(UINT_MAX, 250, 16000), 16000);
	assert_int_equal(
	    backoff_next_ms(UINT64_MAX / 2 + 1, 1, UINT64_MAX), UINT64_MAX);
}

/* The chance that 1000 draws miss one of five values is below 1e-96. */
TEST(jitter_gives_every_value_from_half_of_the_pause_to_all_of_it)
{
	bool seen[9] = {false};

	for (int i = 0; i < 1000; i++) {
		uint64_t pause_ms = backoff_jitter_ms(8);

		assert_in_range(pause_ms, 4, 8);
		seen[pause_ms] = true;
	}
	for (size_t ms = 4; ms <= 8; ms++)
		assert_true(seen[ms]);
	assert_int_equal(backoff_jitter_ms(0), 0);
	assert_int_equal(backoff_jitter_ms(1), 1);
}
