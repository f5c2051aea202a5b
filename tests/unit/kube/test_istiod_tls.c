/* The Secret istiod-tls is filled again when somebody else has written it. */
#include "../test.h"

#include "fake.h"
#include "kube/istiod_tls.h"

#define SECRETS "/api/v1/namespaces/istio-system/secrets"
#define WRITE "PATCH " SECRETS "/istiod-tls?fieldManager=quorate\n"
#define AT(version) "{\"metadata\":{\"resourceVersion\":\"" version "\"}}"

static struct istiod_tls tls;

static void tick(uint64_t later_ms)
{
	fake_now_ms += later_ms;
	istiod_tls_tick(&tls, fake_now_ms);
}

static void event(const char *type, const char *ns, const char *version)
{
	char line[200];

	snprintf(line, sizeof(line),
	    "{\"type\":\"%s\",\"object\":{\"metadata\":{\"namespace\":\"%s\","
	    "\"resourceVersion\":\"%s\"}}}",
	    type, ns, version);
	assert_true(fake_tell("watch=1", line));
}

static void changed(const char *version)
{
	event("MODIFIED", "istio-system", version);
}

static size_t writes(void)
{
	return fake_asked_n("PATCH");
}

/* The first write and the list are under way. */
void before_each(void)
{
	istiod_tls_init(&tls, fake_api());
	MUST(istiod_tls_want(
	    &tls, "istio-system", span_str("{\"data\":{}}"), &err));
	tick(0);
}

void after_each(void)
{
	fake_reset();
	istiod_tls_free(&tls);
}

static void watching(void)
{
	fake_answer("limit=", 200,
	    "{\"metadata\":{\"resourceVersion\":\"1\"},\"items\":[]}");
	tick(0);
}

static void filled(void)
{
	watching();
	fake_answer("PATCH", 200, AT("2"));
}

TEST(only_that_secret_is_requested)
{
	assert_non_null(strstr(fake_asked(), WRITE));
	assert_int_equal(fake_asked_n("GET " SECRETS "?limit=500&fieldSelector="
				      "metadata.name%3Distiod-tls"),
	    1);
}

TEST(a_write_by_somebody_else_is_repaired_at_once)
{
	filled();
	changed("3");
	tick(200);
	assert_string_equal(fake_body("PATCH"), "{\"data\":{}}");
}

TEST(our_own_write_is_not_repaired_whenever_its_event_comes)
{
	watching();
	changed("2");
	tick(200);
	fake_answer("PATCH", 200, AT("2"));
	tick(200);
	changed("2");
	tick(200);
	assert_int_equal(writes(), 0);
}

TEST(a_write_right_after_ours_is_not_missed)
{
	watching();
	changed("2");
	changed("3");
	tick(200);
	fake_answer("PATCH", 200, AT("2"));
	tick(200);
	assert_int_equal(writes(), 1);
}

TEST(a_missing_secret_is_no_alarm_and_is_filled_when_it_appears)
{
	watching();
	fake_answer("PATCH", 404, "secrets \"istiod-tls\" not found");
	assert_string_equal(istiod_tls_refusal(&tls), "");
	assert_false(tls.secret.there);
	event("ADDED", "istio-system", "2");
	tick(200);
	fake_answer("PATCH", 403, "an admission policy: label not found");
	assert_non_null(strstr(istiod_tls_refusal(&tls), "admission policy"));
}

TEST(a_withdrawn_certificate_is_not_written_until_the_next_comes)
{
	filled();
	istiod_tls_withdraw(&tls);
	changed("3");
	tick(61000);
	assert_int_equal(writes(), 0);
	MUST(istiod_tls_want(&tls, "istio-system", span_str("{}"), &err));
	tick(0);
	assert_string_equal(fake_body("PATCH"), "{}");
}

TEST(a_filled_secret_that_is_deleted_is_an_alarm_until_it_is_back)
{
	filled();
	event("DELETED", "istio-system", "3");
	tick(200);
	fake_answer("PATCH", 404, "secrets \"istiod-tls\" not found");
	assert_non_null(strstr(istiod_tls_refusal(&tls), "it was deleted"));
	event("ADDED", "istio-system", "4");
	tick(200);
	fake_answer("PATCH", 200, AT("5"));
	assert_string_equal(istiod_tls_refusal(&tls), "");
}

TEST(a_secret_that_an_earlier_process_filled_is_missed_too)
{
	tls.needed = true;
	watching();
	fake_answer("PATCH", 404, "secrets \"istiod-tls\" not found");
	assert_non_null(strstr(istiod_tls_refusal(&tls), "it was deleted"));
}

TEST(another_namespace_causes_no_write)
{
	filled();
	event("MODIFIED", "other", "4");
	tick(200);
	assert_int_equal(writes(), 0);
}

TEST(repairs_slow_down_while_a_controller_reverts_them)
{
	filled();
	changed("3");
	tick(0);
	for (uint64_t pause_ms = 1000; pause_ms <= 32000; pause_ms *= 2) {
		fake_answer("PATCH", 200, AT("4"));
		changed("5");
		tick(pause_ms - 1);
		assert_int_equal(writes(), 0);
		tick(1);
	}
	fake_answer("PATCH", 200, AT("6"));

	/* It has stopped. */
	tick(120000);
	fake_answer("PATCH", 200, AT("6"));
	changed("7");
	tick(0);
	fake_answer("PATCH", 200, AT("8"));
	changed("9");
	tick(1000);
	assert_int_equal(writes(), 1);
}

TEST(without_the_permission_to_watch_it_is_written_every_minute)
{
	fake_answer("limit=", 403, "quorate cannot list secrets");
	fake_answer("PATCH", 200, AT("2"));
	tick(59999);
	assert_int_equal(writes(), 0);
	tick(1);
	assert_int_equal(writes(), 1);
	assert_string_equal(istiod_tls_alarm(&tls), "");
}
