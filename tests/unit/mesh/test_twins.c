/* Two processes with one key are told from one that restarts. */
#include "../test.h"

#include "mesh/twins.h"

static struct twins t;
static uint64_t now_ms;

void before_each(void)
{
	t = (struct twins){0};
	now_ms = 1000;
}

static bool after_connection(uint64_t boot, uint64_t later_ms)
{
	now_ms += later_ms;
	twins_note(&t, boot, boot == 1 ? "192.0.2.1" : "192.0.2.2", now_ms);
	return twins_are_running(&t, now_ms);
}

TEST(a_node_that_keeps_restarting_or_reconnecting_has_no_twin)
{
	for (uint64_t i = 0; i < 40; i++)
		assert_false(after_connection(i / 2, 700));
}

TEST(one_late_connection_of_the_former_process_is_no_twin)
{
	assert_false(after_connection(1, 0));
	assert_false(after_connection(2, 500));
	assert_false(after_connection(1, 500));
	assert_false(after_connection(2, 500));
	assert_false(after_connection(2, 3000));
}

TEST(processes_that_take_turns_are_twins_until_one_stops)
{
	for (uint64_t i = 0; i < 6; i++)
		(void)after_connection(1 + i % 2, 500);
	assert_true(after_connection(1, 500));
	assert_string_equal(t.seen[0].host, "192.0.2.1");
	assert_string_equal(t.seen[1].host, "192.0.2.2");
	assert_true(twins_are_running(&t, now_ms + 10000));
	assert_false(twins_are_running(&t, now_ms + 10001));
}
