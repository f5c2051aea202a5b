/* A watch behind a proxy that loses streams or answers by itself. */
#include "../test.h"

#include "fake.h"
#include "kube/watch.h"

#define META "\"metadata\":{\"resourceVersion\":\"7\"}"
#define LIST "{" META ",\"items\":[]}"

static struct watch w;
static unsigned lists;

static void on_begun(void *arg)
{
	(void)arg;
}

static void on_listed(void *arg)
{
	(void)arg;
	lists++;
}

void before_each(void)
{
	w = (struct watch){.api = fake_api(),
	    .path = "/pods",
	    .begun = on_begun,
	    .listed = on_listed};
	lists = 0;
}

void after_each(void)
{
	fake_reset();
	watch_free(&w);
}

/* Answers lists until a stream is open. */
static void open_stream(void)
{
	for (int i = 0; i < 1000 && fake_asked_n("watch=1") == 0; i++) {
		watch_tick(&w, fake_now_ms += 200);
		if (fake_asked_n("limit=") > 0)
			fake_answer("limit=", 200, LIST);
	}
}

TEST(a_silent_stream_is_replaced_and_the_second_is_an_alarm)
{
	uint64_t began_ms = fake_now_ms;

	open_stream();
	fake_expire("watch=1");
	open_stream();
	assert_true(fake_now_ms - began_ms < 60000);
	assert_int_equal(lists, 2);
	assert_string_equal(watch_alarm(&w), "");
	fake_expire("watch=1");
	open_stream();
	assert_string_equal(watch_alarm(&w), WATCH_DEAD);
	assert_true(fake_tell(
	    "watch=1", "{\"type\":\"BOOKMARK\",\"object\":{" META "}}"));
	assert_string_equal(watch_alarm(&w), "");
}

TEST(lists_stand_in_for_streams_without_events)
{
	static const struct {
		int status;
		unsigned after_ms;
		const char *alarm;
	} rows[] = {{200, 0, WATCH_DEAD}, {200, 45000, ""}, {0, 0, WATCH_DEAD},
	    {0, 30000, ""}, {504, 30000, WATCH_DEAD}};

	open_stream();
	for (size_t i = 0; i < ROWS(rows); i++) {
		lists = 0;
		for (int k = 0; k < 16; k++) {
			fake_now_ms += rows[i].after_ms;
			fake_answer("watch=1", rows[i].status, "");
			open_stream();
		}
		assert_int_equal(lists, 4);
		assert_string_equal(watch_alarm(&w), rows[i].alarm);
	}
}

TEST(what_is_no_list_is_not_an_empty_one)
{
	static const char *const rows[] = {
	    "{\"kind\":\"Status\",\"metadata\":{}}", "{" META ",\"items\":{}}",
	    "{" META ",\"items\":[1]}", "{" META ",\"items\":[", ""};

	for (size_t i = 0; i < ROWS(rows); i++) {
		watch_tick(&w, fake_now_ms += 60000);
		fake_answer("limit=", 200, rows[i]);
		assert_int_equal(lists, 0);
		assert_non_null(strstr(watch_alarm(&w), "not a list"));
	}
}

TEST(endless_pages_are_given_up)
{
	watch_tick(&w, fake_now_ms);
	for (int i = 0; i < 6; i++) {
		fake_now_ms += 60000;
		fake_answer("limit=", 200,
		    "{\"metadata\":{\"continue\":\"a\"},\"items\":[]}");
	}
	assert_non_null(strstr(watch_alarm(&w), "did not end"));
}

TEST(after_an_outage_that_allows_an_etcd_restore_it_lists_again)
{
	static const struct {
		unsigned down_ms, lists;
	} rows[] = {{1000, 0}, {30000, 1}, {1000, 0}};

	open_stream();
	for (size_t i = 0; i < ROWS(rows); i++) {
		lists = 0;
		fake_down();
		watch_tick(&w, fake_now_ms);
		watch_tick(&w, fake_now_ms += rows[i].down_ms);
		fake_up();
		open_stream();
		assert_int_equal(lists, rows[i].lists);
	}
}
