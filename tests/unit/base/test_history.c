/* test_history.c -- The last hour of issuance, from the members' counters. */
#include "../test.h"
#include "base/history.h"

#define T0 1700000040ULL /* a whole minute */

static struct history h;

void before_each(void)
{
	h = (struct history){0};
}

static void count(uint64_t at_s, uint64_t id, uint64_t issued, uint64_t refused)
{
	history_count(&h, at_s, id, (struct history_counts){issued, refused});
}

static void expect(uint64_t at_s, uint64_t issued, uint64_t refused)
{
	const struct history_step *step = history_at(&h, at_s);

	assert_non_null(step);
	assert_int_equal(step->counts.issued, issued);
	assert_int_equal(step->counts.refused, refused);
}

TEST(a_minute_has_what_all_members_added_in_it)
{
	count(T0 + 58, 1, 100, 7);
	count(T0 + 58, 2, 5000, 0);
	count(T0 + 59, 1, 103, 8);
	count(T0 + 59, 2, 5010, 0);
	count(T0 + 60, 1, 104, 8);
	expect(T0, 13, 1);
	expect(T0 + 119, 1, 0);
}

TEST(a_whole_hour_is_kept_and_no_more)
{
	uint64_t end_s = T0 + 7200;

	for (uint64_t at_s = T0; at_s <= end_s; at_s++)
		count(at_s, 1, 2 * (at_s - T0), 0);
	for (uint64_t ago_s = 60; ago_s <= 3600; ago_s += 60)
		expect(end_s - ago_s, 120, 0);
	assert_null(history_at(&h, end_s - 3601));
}

TEST(a_restarted_member_counts_from_zero)
{
	count(T0, 2, 5000, 40);
	count(T0 + 1, 2, 3, 1);
	expect(T0, 3, 1);
}

TEST(what_a_member_did_out_of_reach_is_in_no_minute)
{
	count(T0, 2, 10, 0);
	count(T0 + 600, 2, 9000, 0);
	count(T0 + 601, 2, 9002, 0);
	expect(T0 + 600, 2, 0);
	assert_null(history_at(&h, T0 + 300));
}

TEST(a_new_member_takes_the_place_of_the_one_heard_longest_ago)
{
	for (uint64_t id = 1; id <= HISTORY_MEMBERS + 3; id++) {
		count(T0 + id, 1000, id, 0);
		count(T0 + id, id, 500 * id, 0);
	}
	expect(T0 + 60, HISTORY_MEMBERS + 4 - 60, 0);
}

TEST(a_moment_without_a_quorum_marks_its_minute)
{
	history_note(&h, T0, false);
	history_note(&h, T0 + 1, true);
	history_note(&h, T0 + 60, true);
	assert_true(history_at(&h, T0)->no_quorum);
	assert_false(history_at(&h, T0 + 60)->no_quorum);
}

static uint64_t draw(uint64_t *seed, uint64_t n)
{
	*seed = *seed * 6364136223846793005ULL + 1442695040888963407ULL;
	return (*seed >> 33) % n;
}

static void expect_same_step(const struct history *other, uint64_t at_s)
{
	const struct history_step *step = history_at(other, at_s);

	if (step == NULL) {
		assert_null(history_at(&h, at_s));
		return;
	}
	expect(at_s, step->counts.issued, step->counts.refused);
	assert_int_equal(history_at(&h, at_s)->no_quorum, step->no_quorum);
}

TEST(a_history_is_read_as_it_was_written_or_not_at_all)
{
	for (uint64_t round = 0; round < 200; round++) {
		uint64_t seed = round, at_s = T0, issued = 0;
		struct buf file = {0};
		struct history written;

		h = (struct history){0};
		for (uint64_t n = 1 + draw(&seed, 900); n > 0; n--) {
			at_s += draw(&seed, 50) == 0 ? 300 : draw(&seed, 6);
			issued += draw(&seed, 5000);
			count(at_s, 1, issued, issued / 7);
			history_note(&h, at_s, draw(&seed, 30) != 0);
		}
		written = h;
		history_write(&written, &file);
		assert_true(history_read(&h, buf_span(&file)));
		for (uint64_t s = T0; s <= at_s; s += HISTORY_STEP_S)
			expect_same_step(&written, s);
		assert_false(
		    history_read(&h, span_of(file.p, draw(&seed, file.len))));
		file.p[draw(&seed, file.len)] ^=
		    (uint8_t)(1U << draw(&seed, 8));
		assert_false(history_read(&h, buf_span(&file)));
		assert_null(history_at(&h, at_s));
		buf_free(&file);
	}
}
