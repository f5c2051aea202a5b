/* An API server that throttles writes, or is slow. */
#include "objects_cluster.h"

#define MANY 40

static void list_many(void)
{
	FREED struct buf list = {0};

	buf_add_str(&list, "{\"metadata\":{\"resourceVersion\":\"10\"},"
			   "\"items\":[");
	for (int i = 0; i < MANY; i++)
		buf_printf(&list, "%s{\"metadata\":{\"name\":\"team-%d\"}}",
		    i > 0 ? "," : "", i);
	assert_true(buf_add_str(&list, "]}") && buf_add_u8(&list, 0));
	want("ROOT\n", "CRL\n");
	listed((const char *)list.p);
}

/* The server admits three of the writes that are under way. */
static size_t admit_three(void)
{
	size_t asked = fake_asked_n("PATCH"), rejected = 0;

	for (; asked > 3; asked--, rejected++)
		fake_answer("PATCH", 429, "too many requests");
	for (; asked > 0; asked--)
		fake_answer("PATCH", 200, WRITTEN("11"));
	return rejected;
}

TEST(after_a_429_it_sends_only_as_many_writes_as_the_server_admitted)
{
	list_many();
	assert_int_equal(admit_three(), 29);
	later(2100);
	for (int i = 0; i < 2 * MANY; i++) {
		assert_int_equal(admit_three(), 0);
		later(10);
	}
	assert_true(objects_are_current(o));
	alarm_says(NULL);
}

TEST(the_rate_recovers_when_the_throttling_ends)
{
	list_many();
	admit_three();
	later(2100);
	assert_int_equal(fake_asked_n("PATCH"), 3);
	later(5000);
	assert_int_equal(fake_asked_n("PATCH"), 6);
	later(15000);
	assert_int_equal(fake_asked_n("PATCH"), 32);
}

TEST(a_cluster_that_falls_behind_raises_an_alarm_until_it_has_caught_up)
{
	list_many();
	later(29000);
	alarm_says(NULL);
	admit_three();
	later(1100);
	alarm_says("77 objects have waited over 30 s");
	alarm_says("throttles this node");
	later(1000);
	while (fake_asked_n("PATCH") > 0)
		fake_answer("PATCH", 200, WRITTEN("11"));
	later(10);
	alarm_says(NULL);
}

TEST(a_cluster_that_keeps_up_with_a_stream_of_crls_raises_no_alarm)
{
	want("ROOT\n", "CRL\n");
	listed(LIST_OF(NAMESPACE("shop"), "10"));
	fake_answer(ROOTS, 200, WRITTEN("11"));
	for (int i = 0; i < 60; i++) {
		want("ROOT\n", i % 2 == 0 ? "CRL 2\n" : "CRL 3\n");
		later(1000);
		alarm_says(NULL);
		fake_answer(CRLS, 200, WRITTEN("12"));
		assert_false(objects_are_current(o));
	}
}

TEST(one_write_that_is_throttled_alone_does_not_lower_the_rate)
{
	list_many();
	for (int i = 1; i < 2 * MANY; i++)
		fake_answer("PATCH", 200, WRITTEN("11"));
	fake_answer("PATCH", 429, "too many requests");
	later(2100);
	want("ROOT\n", "CRL 2\n");
	assert_int_equal(fake_asked_n("PATCH"), 32);
}

TEST(a_throttled_namespace_gets_its_turn_while_new_crls_keep_the_others_busy)
{
	static const char crl[] = "namespaces/team-0/configmaps/istio-ca-crl";
	char content[24];

	list_many();
	while (fake_asked_n(crl) == 0)
		fake_answer("PATCH", 200, WRITTEN("11"));
	fake_answer(crl, 429, "too many requests");
	for (int i = 0; i < 4 * MANY && fake_asked_n(crl) == 0; i++) {
		(void)snprintf(content, sizeof(content), "CRL %d\n", i);
		want("ROOT\n", content);
		later(100);
		if (fake_asked_n("PATCH") > 0 && fake_asked_n(crl) == 0)
			fake_answer("PATCH", 200, WRITTEN("11"));
	}
	assert_int_equal(fake_asked_n(crl), 1);
}
