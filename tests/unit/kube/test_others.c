/* Whom a cluster's workloads ask while their own node does not serve. */
#include "../test.h"

#include "base/fs.h"
#include "fake.h"
#include "net/lookup.h"
#include "kube/others.h"

static char credentials[SCRATCH_MAX];
static struct others *others;

static enum code dns; /* what it says of "west" */

enum code __wrap_lookup(
    struct addresses *out, const char *host, unsigned ms, struct err *e);
enum code __wrap_lookup(
    struct addresses *out, const char *host, unsigned ms, struct err *e)
{
	bool west = strcmp(host, "west") == 0;

	(void)ms;
	*out = (struct addresses){0};
	if (west && dns != E_OK)
		return err_set(e, dns, "no address");
	snprintf(out->text[out->n++], sizeof(out->text[0]), "%s",
	    west ? "10.2.0.1" : host);
	return E_OK;
}

void before_all(void)
{
	char path[SCRATCH_MAX + 20];

	scratch_make(credentials);
	snprintf(path, sizeof(path), "%s/namespace", credentials);
	MUST(fs_write(path, span_str("ca"), 0600, &err));
}

void after_all(void)
{
	scratch_remove(credentials);
}

void before_each(void)
{
	const struct kube_service s = {"quorate", 8443, 8444, 8080};

	MUST(others_open(&others, fake_api(), credentials, &s, &err));
}

void after_each(void)
{
	fake_reset();
	others_close(others);
}

#define PATH "PATCH /apis/discovery.k8s.io/v1/namespaces/ca/endpointslices/"

TEST(they_serve_only_where_nobody_is_ready)
{
	others_tick(others, fake_now_ms);
	assert_int_equal(fake_asked_n(""), 0); /* nothing is known yet */
	MUST(others_want(others, span_str("10.1.0.5\n2001:db8::7\n"), &err));
	others_tick(others, fake_now_ms);
	assert_int_equal(fake_asked_n(PATH "quorate-others-ipv"), 2);
	assert_non_null(strstr(fake_body("ipv4"),
	    "\"endpoints\":[{\"addresses\":[\"10.1.0.5\"],\"conditions\":"
	    "{\"ready\":false,\"serving\":true,\"terminating\":true}}]"));
	assert_non_null(strstr(fake_body("ipv6"), "[\"2001:db8::7\"]"));
}

TEST(they_are_written_again_now_and_then_and_when_they_change)
{
	MUST(others_want(others, span_str("10.1.0.5\n"), &err));
	others_tick(others, fake_now_ms);
	fake_answer("ipv4", 200, "{}");
	fake_answer("ipv6", 200, "{}");
	MUST(others_want(others, span_str("10.1.0.5\n"), &err));
	others_tick(others, fake_now_ms + 50000);
	assert_int_equal(fake_asked_n(""), 0);
	others_tick(others, fake_now_ms + 60000);
	assert_int_equal(fake_asked_n(""), 2);
	fake_answer("ipv4", 403, "quorate cannot patch endpointslices");
	fake_answer("ipv6", 403, "quorate cannot patch endpointslices");
	assert_non_null(strstr(others_alarm(others), "cannot patch"));

	/* The last one went. */
	MUST(others_want(others, SPAN_EMPTY, &err));
	others_tick(others, fake_now_ms + 60100);
	assert_non_null(strstr(fake_body("ipv4"), "\"endpoints\":[]"));
	fake_answer("ipv4", 200, "{}");
	others_tick(others, fake_now_ms + 66000);
	fake_answer("ipv6", 200, "{}");
	assert_string_equal(others_alarm(others), "");
}

static bool is_written(const char *address)
{
	bool is;

	others_tick(others, fake_now_ms += 60000);
	is = strstr(fake_body("ipv4?"), address) != NULL;
	fake_answer("ipv4?", 200, "{}");
	fake_answer("ipv6?", 200, "{}");
	return is;
}

TEST(an_address_stays_with_an_alarm_while_its_name_fails)
{
	dns = E_OK;
	MUST(others_want(others, span_str("west\n"), &err));
	assert_true(is_written("10.2.0.1"));
	dns = E_UNAVAILABLE;
	MUST(others_want(others, span_str("10.1.0.5\nwest\n"), &err));
	for (int i = 0; i < 10; i++)
		assert_true(is_written("10.2.0.1"));
	assert_non_null(strstr(others_alarm(others), "west; check DNS"));
	dns = E_NOTFOUND;
	for (int i = 0; i < 6; i++)
		assert_true(is_written("10.2.0.1"));
	assert_non_null(strstr(others_alarm(others), "west; check DNS"));
	dns = E_OK;
	assert_true(is_written("10.2.0.1"));
	assert_string_equal(others_alarm(others), "");
}

TEST(after_a_restart_without_dns_the_slice_keeps_its_addresses)
{
	dns = E_UNAVAILABLE;
	MUST(others_want(others, span_str("west\n10.1.0.5\n"), &err));
	others_tick(others, fake_now_ms);
	assert_string_equal(fake_body("ipv4"), "{}");
	fake_answer("ipv4", 404, "<html>");
	others_tick(others, fake_now_ms += 15000);
	assert_int_equal(fake_asked_n("?"), 0);
	fake_answer("ipv4", 200,
	    "{\"addressType\":\"IPv4\",\"endpoints\":[{\"addresses\":[\"10.2.0."
	    "9\"]}]}");
	fake_answer("ipv6", 404, "not found");
	assert_true(is_written("10.2.0.9") && is_written("10.1.0.5"));
	dns = E_OK;
	assert_false(is_written("10.2.0.9"));
}

TEST(a_write_without_the_api_servers_response_is_an_alarm)
{
	MUST(others_want(others, SPAN_EMPTY, &err));
	others_tick(others, fake_now_ms);
	fake_answer("ipv6", 0, "no response in time");
	assert_string_equal(others_alarm(others), "no response in time");
	fake_answer("ipv4", 200, "<html>");
	assert_string_equal(others_alarm(others), API_NO_OBJECT);
}
