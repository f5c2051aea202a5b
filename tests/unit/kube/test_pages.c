/* A list ends where `continue` is empty, and not at the first empty page. */
#include "../test.h"

#include "fake.h"
#include "kube/neighbours.h"
#include "kube/watch.h"

#define EMPTY(token) "{\"metadata\":{\"continue\":\"" token "\"},\"items\":[]}"
#define ONE_POD                                                                \
	"{\"metadata\":{\"resourceVersion\":\"7\"},\"items\":["                \
	"{\"metadata\":{\"name\":\"cart-1\",\"uid\":\"u2\"}}]}"

static unsigned told, listed;
static enum code code;
static char text[400]; /* the pod's name, or why there is none */

static void on_found(void *arg, const struct kube_found *f)
{
	(void)arg;
	told++;
	code = f->code;
	snprintf(
	    text, sizeof(text), "%s", f->code == E_OK ? f->pod_name : f->why);
}

/* ztunnel asks for shop/cart, and the first page of pods is requested. */
static void ztunnel_asks(void)
{
	const struct kube_neighbour n = {.agent_ns = "istio-system",
	    .agent_pod = "ztunnel-1",
	    .agent_uid = "u1",
	    .ns = "shop",
	    .account = "cart"};

	told = 0;
	neighbour_ask(neighbour_new(&n, on_found, NULL), fake_api());
	fake_answer("/pods/ztunnel-1", 200,
	    "{\"metadata\":{\"uid\":\"u1\"},\"spec\":{\"nodeName\":\"m1\"}}");
}

void after_each(void)
{
	fake_reset();
}

TEST(a_pod_is_found_behind_empty_pages)
{
	char first[400], next[500];

	ztunnel_asks();
	snprintf(first, sizeof(first), "%.*s", (int)strcspn(fake_asked(), "\n"),
	    fake_asked());
	fake_answer("/shop/pods?", 200, EMPTY("a"));
	assert_int_equal(told, 0);
	fake_answer("&continue=a", 200, EMPTY("b+/=&"));
	snprintf(next, sizeof(next), "%s&continue=b%%2B%%2F%%3D%%26\n", first);
	assert_string_equal(fake_asked(), next);
	fake_answer("&continue=b", 200, ONE_POD);
	assert_int_equal(told, 1);
	assert_int_equal(code, E_OK);
	assert_string_equal(text, "cart-1");
}

TEST(only_the_last_page_proves_that_there_is_no_pod)
{
	static const struct {
		int status;
		const char *body;
		enum code code;
		const char *why;
	} rows[] = {
	    {200, EMPTY(""), E_DENIED, "no pod with that service account"},
	    {200, "{\"metadata\":{},\"items\":null}", E_DENIED, "no pod"},
	    {410, "the token expired", E_UNAVAILABLE, "the token expired"},
	    {200, "<html>", E_UNAVAILABLE, "not a list"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		ztunnel_asks();
		fake_answer("/shop/pods?", 200, EMPTY("a"));
		assert_int_equal(told, 0);
		fake_answer("&continue=a", rows[i].status, rows[i].body);
		assert_int_equal(code, rows[i].code);
		assert_non_null(strstr(text, rows[i].why));
	}
}

TEST(a_list_without_an_end_is_given_up)
{
	ztunnel_asks();
	for (int i = 0; i < 1000 && told == 0; i++)
		fake_answer("/shop/pods?", 200, EMPTY("a"));
	assert_int_equal(told, 1);
	assert_int_equal(code, E_UNAVAILABLE);
	assert_non_null(strstr(text, "too many empty pages"));
}

TEST(a_token_that_does_not_fit_is_not_truncated)
{
	char page[2100];

	snprintf(page, sizeof(page), EMPTY("%02000d"), 0);
	ztunnel_asks();
	fake_answer("/shop/pods?", 200, page);
	assert_int_equal(code, E_UNAVAILABLE);
	assert_string_equal(fake_asked(), "");
}

static void on_seen(void *arg, const json_t *object, bool gone)
{
	(void)arg;
	(void)gone;
	snprintf(text, sizeof(text), "%s", watch_name(object, "name"));
}

static void on_begun(void *arg)
{
	(void)arg;
	text[0] = '\0';
}

static void on_listed(void *arg)
{
	(void)arg;
	listed++;
}

TEST(a_watch_lists_past_empty_pages)
{
	struct watch w = {.api = fake_api(),
	    .path = "/api/v1/pods",
	    .seen = on_seen,
	    .begun = on_begun,
	    .listed = on_listed};

	watch_tick(&w, fake_now_ms);
	fake_answer("limit=", 200, EMPTY("a+b"));
	assert_int_equal(listed, 0);
	assert_string_equal(
	    fake_asked(), "GET /api/v1/pods?limit=500&continue=a%2Bb\n");
	fake_answer("limit=", 200, ONE_POD);
	assert_int_equal(listed, 1);
	assert_string_equal(text, "cart-1");
	watch_free(&w);
}

TEST(only_the_api_server_can_deny_a_request)
{
	static const struct {
		const char *token, *body;
		int status;
		enum code code;
	} rows[] = {{NULL, "not found", 404, E_DENIED},
	    {NULL, "<html>", 404, E_UNAVAILABLE},
	    {NULL, "<html>", 200, E_UNAVAILABLE},
	    {"t", "{\"status\":{}}", 201, E_UNAUTH},
	    {"t", "{\"sta", 201, E_UNAVAILABLE}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		const struct kube_neighbour n = {"istio-system", "ztunnel-1",
		    "u1", rows[i].token, "istio-ca", "shop", "cart"};

		neighbour_ask(neighbour_new(&n, on_found, NULL), fake_api());
		fake_answer("/", rows[i].status, rows[i].body);
		assert_int_equal(code, rows[i].code);
	}
}
