/* Which version of certificates.k8s.io has what, also after an upgrade. */
#include "../test.h"

#include "fake.h"
#include "kube/served.h"

#define LIST "{\"resources\":[{\"name\":\"podcertificaterequests\"}]}"

static unsigned known_n;

static void known(void *arg)
{
	(void)arg;
	known_n++;
}

void before_each(void)
{
	known_n = 0;
}

void after_each(void)
{
	fake_reset();
}

TEST(an_upgrade_may_take_a_version_away)
{
	struct served s = {.api = fake_api(), .known = known};

	served_tick(&s, fake_now_ms);
	fake_answer("/v1", 404, "no such version");
	served_tick(&s, fake_now_ms);
	fake_answer("/v1beta1", 200, LIST);
	assert_int_equal(known_n, 1);
	assert_string_equal(s.pods, "v1beta1");

	served_again(&s);
	served_tick(&s, fake_now_ms);
	fake_answer("/v1", 200, LIST);
	served_tick(&s, fake_now_ms);
	fake_answer("/v1beta1", 404, "no such version");
	assert_int_equal(known_n, 2);
	assert_string_equal(s.pods, "v1");
	assert_null(s.bundles);
}

TEST(a_late_answer_of_the_previous_api_server_is_ignored)
{
	struct served s = {.api = fake_api(), .known = known};

	served_tick(&s, fake_now_ms);
	fake_answer("/v1", 404, "no such version");
	served_tick(&s, fake_now_ms);
	served_again(&s);
	fake_answer("/v1beta1", 200, LIST);
	assert_null(s.pods);
	served_tick(&s, fake_now_ms);
	assert_string_equal(fake_asked(), "GET /apis/certificates.k8s.io/v1\n");
	fake_answer("/v1", 200, LIST);
	assert_string_equal(s.pods, "v1");
}

TEST(a_proxy_cannot_say_that_a_version_is_missing)
{
	struct served s = {.api = fake_api(), .known = known};

	for (int i = 0; i < 2; i++) {
		served_tick(&s, s.retry_ms);
		fake_answer("/v1", i == 0 ? 404 : 200, "<html>");
		assert_string_not_equal(s.why, "");
	}
	served_tick(&s, s.retry_ms);
	fake_answer("/v1", 200, "{\"resources\":[]}");
	served_tick(&s, s.retry_ms);
	fake_answer("/v1beta1", 404, "<html>");
	assert_int_equal(known_n, 1);
	served_tick(&s, s.retry_ms);
	fake_answer("/v1beta1", 200, LIST);
	assert_int_equal(known_n, 2);
	assert_string_equal(s.pods, "v1beta1");
}
