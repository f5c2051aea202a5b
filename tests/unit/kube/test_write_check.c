/* A node learns that it may no longer write before it has to. */
#include "../test.h"

#include "fake.h"
#include "kube/write_check.h"

#define REVIEWS "selfsubjectaccessreviews"
#define ALLOWED "{\"status\":{\"allowed\":true}}"
#define DENIED "{\"status\":{\"allowed\":false}}"

static struct write_check check;

void before_each(void)
{
	check = (struct write_check){.api = fake_api()};
}

void after_each(void)
{
	fake_reset();
}

static void next_review(int status, const char *answer)
{
	fake_now_ms += 10000;
	write_check_tick(&check, "shop", "istio-ca-crl", fake_now_ms);
	assert_non_null(strstr(fake_body(REVIEWS), "\"namespace\":\"shop\""));
	assert_non_null(strstr(fake_body(REVIEWS), "\"istio-ca-crl\""));
	fake_answer(REVIEWS, status, answer);
}

TEST(only_a_denial_that_lasts_is_an_alarm)
{
	next_review(201, DENIED);
	next_review(201, ALLOWED);
	next_review(201, DENIED);
	assert_string_equal(write_check_alarm(&check), "");
	next_review(201, DENIED);
	assert_true(write_check_is_denied(&check));
	assert_non_null(strstr(write_check_alarm(&check), "namespace shop"));
	next_review(201, ALLOWED);
	assert_string_equal(write_check_alarm(&check), "");
}

TEST(an_error_does_not_end_a_denial)
{
	next_review(401, "");
	next_review(401, "");
	next_review(500, "");
	assert_non_null(strstr(write_check_alarm(&check), "HTTP 401"));
}

TEST(a_denial_ends_also_where_reviews_are_forbidden)
{
	next_review(401, "");
	next_review(401, "");
	next_review(403, "");
	assert_string_equal(write_check_alarm(&check), "");
}

TEST(silence_is_an_alarm_and_no_denial)
{
	next_review(0, "");
	next_review(0, "");
	assert_non_null(strstr(write_check_alarm(&check), "does not answer"));
	assert_false(write_check_is_denied(&check));
}

TEST(a_node_that_keeps_no_config_map_needs_no_permission)
{
	next_review(201, DENIED);
	next_review(201, DENIED);
	write_check_tick(&check, NULL, NULL, fake_now_ms + 10000);
	assert_int_equal(fake_asked_n(REVIEWS), 0);
	assert_string_equal(write_check_alarm(&check), "");
}
