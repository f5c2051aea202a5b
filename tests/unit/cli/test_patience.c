/* How long a command waits for the nodes. */
#include "../test.h"

#include "base/clock.h"
#include "cli/change/patience.h"

static struct patience p;

/* The second at which it gives up, if a node writes so many objects a second
 * until `stuck_at` are left. */
static unsigned gives_up_at(uint64_t left, uint64_t rate, uint64_t stuck_at)
{
	unsigned s = 0;

	while (patience_lasts(
	    &p, (struct backlog){.objects = left}, 1000ULL * (s + 1))) {
		left = left >= stuck_at + rate ? left - rate : stuck_at;
		s++;
	}
	return s;
}

void before_each(void)
{
	patience_begin(&p, NULL, 10, 1000);
}

TEST(without_progress_it_waits_as_long_as_it_was_told)
{
	assert_int_equal(gives_up_at(50, 0, 0), 10);
}

TEST(it_goes_on_while_objects_are_written_and_outlasts_a_pause)
{
	assert_int_equal(gives_up_at(100, 1, 5), 95 + 40);
}

TEST(with_nothing_left_to_write_the_short_limit_applies_again)
{
	assert_int_equal(gives_up_at(100, 1, 0), 100 + 10);
}

TEST(progress_without_an_end_is_cut_off_after_half_an_hour)
{
	assert_int_equal(gives_up_at(1000000, 1, 0), 1800);
}

TEST(a_merge_is_progress_too)
{
	assert_true(patience_lasts(&p, (struct backlog){.records = 9}, 2000));
	assert_true(patience_lasts(&p, (struct backlog){.records = 8}, 10000));
	assert_true(patience_lasts(&p, (struct backlog){.records = 8}, 19000));
	assert_false(patience_lasts(&p, (struct backlog){.records = 8}, 20000));
}

TEST(a_further_wait_ends_with_the_timeout)
{
	p.end_ms = clock_mono_ms();
	assert_int_equal(patience_left_s(&p, 10), 0);
	p.end_ms += 3600000;
	assert_int_equal(patience_left_s(&p, 10), 10);
}

TEST(without_a_terminal_the_backlog_gets_a_line_now_and_then)
{
	const struct backlog left = {.objects = 7};
	char text[200] = "";
	FILE *f = fmemopen(text, sizeof(text), "w");

	patience_begin(&p, NULL, 60, clock_mono_ms());
	p.told_ms -= 10000;
	assert_true(patience_wait(&p, left, f) && patience_wait(&p, left, f));
	assert_int_equal(fclose(f), 0);
	assert_string_equal(
	    text, "Waiting for Kubernetes (objects left: 7).\n");
}
