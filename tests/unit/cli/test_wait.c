/* The loop in which a command waits. */
#include "../test.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/term/wait.h"

static struct wait w;

static void with_timeout(const char *text)
{
	struct cli_args a = {0};

	assert_int_equal(cli_add(&a, "--timeout", text, NULL), E_OK);
	assert_int_equal(wait_take_timeout(&a, NULL), E_OK);
}

static bool lasts(struct backlog left, uint64_t now_ms)
{
	w.left = left;
	return wait_lasts(&w, now_ms);
}

/* The second at which it gives up, if a node writes so many objects a second
 * until `stuck_at` are left. */
static unsigned gives_up_at(uint64_t left, uint64_t rate, uint64_t stuck_at)
{
	unsigned s = 0;

	while (lasts((struct backlog){.objects = left}, 1000ULL * (s + 1))) {
		left = left >= stuck_at + rate ? left - rate : stuck_at;
		s++;
	}
	return s;
}

void before_each(void)
{
	with_timeout(NULL);
	w = (struct wait){.limit_ms = 10000, .began_ms = 1000};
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
	assert_true(lasts((struct backlog){.records = 9}, 2000));
	assert_true(lasts((struct backlog){.records = 8}, 10000));
	assert_true(lasts((struct backlog){.records = 8}, 19000));
	assert_false(lasts((struct backlog){.records = 8}, 20000));
}

TEST(a_timeout_lengthens_a_wait_without_progress)
{
	with_timeout("5m");
	assert_int_equal(gives_up_at(50, 0, 0), 300);
}

TEST(a_timeout_ends_a_wait_that_makes_progress)
{
	with_timeout("3s");
	assert_int_equal(gives_up_at(100, 1, 0), 3);
}

TEST(the_waits_of_a_command_share_its_timeout)
{
	with_timeout("20s");
	assert_true(wait_lasts(&w, 2000));
	w = (struct wait){.limit_ms = 10000, .began_ms = 19000};
	assert_true(wait_lasts(&w, 20999));
	assert_false(wait_lasts(&w, 21000));
}

TEST(a_brief_wait_keeps_its_limit_under_any_timeout)
{
	w.brief = true;
	with_timeout("1s");
	assert_int_equal(gives_up_at(0, 0, 0), 10);
	with_timeout("1h");
	assert_int_equal(gives_up_at(0, 0, 0), 10);
}

TEST(without_any_time_the_body_still_runs_once)
{
	int runs = 0;

	WAIT_LOOP(once, .limit_ms = 0)
		runs++;
	assert_int_equal(runs, 1);
}

TEST(the_loop_does_not_end_before_its_limit)
{
	uint64_t began_ms = clock_mono_ms();

	WAIT_LOOP(brief, .limit_ms = 30)
		continue;
	assert_true(clock_mono_ms() - began_ms >= 30);
}

TEST(without_a_terminal_the_backlog_gets_a_line_now_and_then)
{
	char text[200] = "";
	FILE *f = fmemopen(text, sizeof(text), "w");

	WAIT_LOOP(slow, .what = "it", .limit_ms = 60000, .log = f) {
		slow.left.objects = 7;
		if (slow.rounds == 1)
			slow.told_ms -= 10000;
		if (slow.rounds == 3)
			break;
	}
	assert_int_equal(fclose(f), 0);
	assert_string_equal(
	    text, "Waiting for Kubernetes (objects left: 7).\n");
}

/* What a process says that gets Ctrl-C in that round of a wait of two. */
static void interrupt_in(unsigned round, bool sent, char text[200])
{
	int ends[2], status;
	pid_t child;

	assert_int_equal(pipe(ends), 0);
	if ((child = fork()) == 0) {
		(void)signal(SIGINT, SIG_DFL);
		(void)dup2(ends[1], STDERR_FILENO);
		if (sent)
			wait_change_is_sent();
		WAIT_LOOP(two, .what = "a pod", .limit_ms = WAIT_FOREVER) {
			if (two.rounds == round)
				(void)raise(SIGINT);
			if (two.rounds == 2)
				break;
		}
		(void)raise(SIGINT);
		_exit(0);
	}
	(void)close(ends[1]);
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGINT);
	assert_true(read(ends[0], text, 199) >= 0);
	(void)close(ends[0]);
}

TEST(ctrl_c_says_what_was_awaited_and_still_ends_the_command)
{
	char text[200] = "";

	interrupt_in(2, false, text);
	assert_string_equal(text,
	    "\nquorate: interrupted while waiting for a pod. Nothing was "
	    "undone: see quorate status.\n");
}

TEST(ctrl_c_outside_a_wait_says_that_a_change_was_sent)
{
	char text[200] = "";

	interrupt_in(3, true, text);
	assert_non_null(strstr(text, "may be in effect"));
}

TEST(ctrl_c_after_a_wait_says_nothing_of_it)
{
	char text[200] = "";

	interrupt_in(3, false, text);
	assert_string_equal(text, "");
}
