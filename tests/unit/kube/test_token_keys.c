/* The node hears the API server's key set, or that there is none. */
#include "../test.h"

#include "fake.h"
#include "kube/token_keys.h"

static struct token_keys_source source;
static unsigned sets_n, nones_n;

static void heard(void *arg, struct span jwks)
{
	(void)arg;
	if (jwks.len > 0)
		sets_n++;
	else
		nones_n++;
}

void before_each(void)
{
	source = (struct token_keys_source){.api = fake_api(), .heard = heard};
	sets_n = nones_n = 0;
}

void after_each(void)
{
	fake_reset();
}

static void answer(int status, const char *body)
{
	token_keys_tick(&source, source.next_ms);
	fake_answer("/openid/v1/jwks", status, body);
}

TEST(a_missing_path_is_reported_at_once_and_tried_again)
{
	answer(404, "not found");
	assert_int_equal(nones_n, 1);
	answer(404, "not found");
	assert_int_equal(nones_n, 1);
	answer(200, "{}");
	assert_int_equal(sets_n, 1);
	answer(404, "not found");
	assert_int_equal(nones_n, 2);
}

TEST(other_failures_are_reported_at_the_third_in_a_row)
{
	answer(403, "forbidden");
	answer(503, "starting");
	answer(200, "{}");
	answer(403, "forbidden");
	answer(200, "");
	assert_int_equal(nones_n, 0);
	answer(403, "forbidden");
	assert_int_equal(nones_n, 1);
	assert_int_equal(sets_n, 1);
}

static uint64_t misses_n;

static uint64_t misses(void)
{
	return misses_n;
}

TEST(unknown_keys_cause_one_read_at_once_and_one_after_five_seconds)
{
	source.demand.misses = misses;
	answer(200, "{}");
	for (uint64_t ms = 200; ms < 15000; ms += 200) {
		misses_n += ms < 3000;
		token_keys_tick(&source, ms);
		assert_int_equal(fake_asked_n("jwks"), ms == 200 || ms == 5200);
		if (source.asked)
			fake_answer("jwks", 200, "{}");
	}
}
