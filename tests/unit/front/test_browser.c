/* The page for operators: who may see it, live, and what other sites' pages may
 * not do with the certificate of whoever looks at them. */
#include <glob.h>
#include <unistd.h>

#include "ask.h"
#include "front/core/service.h"

static _Atomic uint64_t skipped_ms;

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): --wrap
uint64_t __real_clock_mono_ms(void);
uint64_t __wrap_clock_mono_ms(void);

uint64_t __wrap_clock_mono_ms(void)
{
	return __real_clock_mono_ms() + skipped_ms;
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

/* Returns its size. */
static size_t expect_file(const char *path, const char *type)
{
	struct reply r;

	https(NOBODY, path, NULL, SPAN_EMPTY, &r);
	if (r.http != 200)
		fail_msg("%s: %ld; see browser_files.def", path, r.http);
	assert_string_equal(r.type, type);
	assert_true(r.body.len > 0);
	assert_non_null(strstr(r.policy, "default-src 'none'"));
	assert_non_null(strstr(r.policy, "trusted-types 'none'"));
	assert_null(strstr(r.policy, "unsafe"));
	if (strstr(path, ".md") == NULL)
		assert_null(memmem(r.body.p, r.body.len, "https://", 8));
	return r.body.len;
}

/* Each file of the repository that matches is served, under its path in dir. */
static size_t expect_files(
    const char *dir, const char *pattern, const char *type)
{
	size_t all = 0;
	glob_t found;

	assert_int_equal(glob(pattern, GLOB_BRACE, NULL, &found), 0);
	for (size_t i = 0; i < found.gl_pathc; i++)
		if (strstr(found.gl_pathv[i], "/types.js") == NULL)
			all += expect_file(found.gl_pathv[i] + strlen(dir), type);
	globfree(&found);
	return all;
}

TEST(the_page_is_small_and_runs_nothing_but_itself)
{
	size_t all = expect_file("/", "text/html; charset=utf-8") +
		     expect_file("/page.css", "text/css; charset=utf-8") +
		     expect_file("/icon.svg", "image/svg+xml") +
		     expect_files("src/page", "src/page/{,ui/,ui/views/}*.js",
			 "text/javascript; charset=utf-8");

	assert_true(all < 150 * 1000);
}

TEST(every_runbook_is_served_and_no_other_file)
{
	static const char *const absent[] = {"/runbooks/", "/runbooks/none.md",
	    "/runbooks/no-quorum", "/ui/", "/ui/page.css"};

	expect_files("docs", "docs/runbooks/*.md", "text/plain; charset=utf-8");
	for (size_t i = 0; i < ROWS(absent); i++)
		assert_string_equal(
		    text(get_json(NOBODY, absent[i], 404), "why"),
		    "the web UI has no such file");
}

TEST(a_session_only_reads_and_only_what_every_role_may)
{
	size_t open = 0;

	for (size_t i = 0; i < site_https.n; i++) {
		const struct route *r = &site_https.routes[i];

		if ((r->flags & ROUTE_PAGE) == 0)
			continue;
		open++;
		if (r->method != HTTP1_GET || r->roles != READERS ||
		    (r->flags & ROUTE_ORDER) != 0)
			fail_msg("%s is open to a session", r->path);
	}
	assert_true(open > 0);
}

TEST(the_hierarchy_has_each_issuer_under_its_root)
{
	json_t *o = get_json(OPERATOR, "/v1/hierarchy", 200);
	json_t *root = json_array_get(json_object_get(o, "roots"), 0);
	json_t *issuer = json_array_get(json_object_get(o, "issuers"), 0);

	assert_int_equal(json_array_size(json_object_get(o, "roots")), 1);
	assert_string_equal(text(root, "role"), "self-signed");
	assert_true(json_is_true(json_object_get(root, "anchor")));
	assert_string_equal(text(issuer, "of"), text(root, "of"));
	assert_string_equal(text(issuer, "key"), "p256");
	assert_non_null(strstr(text(issuer, "pem"), "BEGIN CERTIFICATE"));
	assert_string_not_equal(text(issuer, "pem"), text(root, "pem"));
}

/* What somebody has after he followed a link: "Bearer ...". */
static void visit(char token[100], const char *code, long status)
{
	char body[100];
	struct reply r;
	json_t *o;

	snprintf(body, sizeof(body), "{\"code\": \"%s\"}", code);
	https(NOBODY, "/v1/visit", "application/json", span_str(body), &r);
	o = json_of(&r, status);
	if (status == 200)
		snprintf(token, 100, "Bearer %s", text(o, "visit"));
}

TEST(a_link_is_good_once_and_only_to_look)
{
	static const struct {
		const char *path, *type;
		long status;
	} rows[] = {
	    {"/v1/certs", NULL, 200},
	    {"/v1/certs/40000000000000000000000000000000", NULL, 404},
	    {"/v1/view", NULL, 200},
	    {"/v1/history", NULL, 200},
	    {"/v1/log", NULL, 401},
	    {"/v1/issuer-keys", NULL, 401},
	    {"/v1/state?number=7", NULL, 401},
	    {"/v1/page", "application/json", 401},
	    {"/v1/admin", "application/octet-stream", 401},
	    {"/v1/transfer", "application/json", 401},
	};
	char token[100], other[100];
	json_t *o = ask("/v1/page", "{}", 200);
	struct reply r;

	visit(token, text(o, "code"), 200);
	visit(other, text(o, "code"), 401);
	visit(other, "", 401);
	for (size_t i = 0; i < ROWS(rows); i++) {
		https_call(NOBODY,
		    (struct call){.path = rows[i].path,
			.type = rows[i].type,
			.get = rows[i].type == NULL,
			.token = token},
		    &r);
		if (r.http != rows[i].status)
			fail_msg("%s: %ld", rows[i].path, r.http);
	}
	/* The code itself is no pass. */
	snprintf(other, sizeof(other), "Bearer %s", text(o, "code"));
	https_call(NOBODY,
	    (struct call){.path = "/v1/certs", .get = true, .token = other},
	    &r);
	assert_int_equal(r.http, 401);
}

static void set(bool *what, bool to)
{
	pthread_mutex_lock(&h.lock);
	*what = to;
	pthread_mutex_unlock(&h.lock);
}

TEST(a_visit_ends_with_its_operator)
{
	struct ca_operator *op = &h.world.view->operators[0];
	struct call c = {.path = "/v1/certs", .get = true};
	char token[100];
	struct reply r;

	visit(token, text(ask("/v1/page", "{}", 200), "code"), 200);
	c.token = token;
	set(&op->removed, true);
	https_call(NOBODY, c, &r);
	set(&op->removed, false);
	assert_int_equal(r.http, 403);
	https_call(NOBODY, c, &r);
	assert_int_equal(r.http, 200);
}

TEST(another_sites_page_gets_nothing_by_an_operators_certificate)
{
	char own[ADDRESS_MAX + 20];
	const struct {
		const char *why, *host, *origin, *site;
		long status;
	} rows[] = {
	    {"no browser", NULL, NULL, NULL, 200},
	    {"no browser, and a name", "node.example", NULL, NULL, 200},
	    {"typed", NULL, NULL, "none", 200},
	    {"its own page", NULL, own, "same-origin", 200},
	    {"another site", NULL, NULL, "cross-site", 403},
	    {"another port's page", NULL, NULL, "same-site", 403},
	    {"an old browser", NULL, "https://evil.example", NULL, 403},
	    {"a page from a file", NULL, "null", NULL, 403},
	    {"a name that was made to lead here", "evil.example",
		"https://evil.example", "same-origin", 403},
	    {"the same, typed", "evil.example", NULL, "none", 403},
	    {"a forwarded port", "localhost:1234", "https://localhost:1234",
		"same-origin", 200},
	    {"IPv6", "[::1]:8444", NULL, "same-origin", 200},
	    {"no name at all", ":8444", NULL, "same-origin", 403},
	};

	snprintf(own, sizeof(own), "https://%s:%d", h.address, HTTPS_PORT);
	for (size_t i = 0; i < ROWS(rows); i++) {
		struct reply r;

		/* A GET that makes a log entry: no preflight asks for leave. */
		https_call(OPERATOR,
		    (struct call){.path = "/v1/state?number=7",
			.get = true,
			.host = rows[i].host,
			.origin = rows[i].origin,
			.fetch_site = rows[i].site},
		    &r);
		if (r.http != rows[i].status)
			fail_msg("%s: %ld %.*s", rows[i].why, r.http,
			    (int)r.body.len, (const char *)r.body.p);
	}
}

/* arg: h.looked before the request. */
static void await_two_events(const void *arg)
{
	while (h.looked < *(const unsigned *)arg + 2)
		usleep(1000);
}

static void *take_the_state_away(void *arg)
{
	await_two_events(arg);
	set(&h.no_view, true);
	return NULL;
}

static void *remove_the_operator(void *arg)
{
	await_two_events(arg);
	set(&h.world.view->operators[0].removed, true);
	return NULL;
}

static void *skip_eight_hours(void *arg)
{
	await_two_events(arg);
	skipped_ms += 8ULL * 3600 * 1000;
	return NULL;
}

/* The node ends a session's stream, and then refuses it with that status. */
static void expect_events_end(void *(*meanwhile)(void *), long status)
{
	char token[100];
	struct call c = {.path = "/v1/events",
	    .get = true,
	    .token = token,
	    .timeout_ms = 10000};
	struct reply stream, again;
	pthread_t thread;
	unsigned before;

	visit(token, text(ask("/v1/page", "{}", 200), "code"), 200);
	before = h.looked;
	pthread_create(&thread, NULL, meanwhile, &before);
	https_call(NOBODY, c, &stream);
	pthread_join(thread, NULL);
	https_call(NOBODY, c, &again);
	set(&h.world.view->operators[0].removed, false);
	assert_int_equal(stream.http, 200);
	assert_int_equal(stream.curl, CURLE_OK);
	assert_int_equal(again.http, status);
}

TEST(events_end_when_the_operator_is_removed)
{
	expect_events_end(remove_the_operator, 403);
}

TEST(events_end_when_the_session_expires)
{
	expect_events_end(skip_eight_hours, 401);
}

TEST(events_come_until_who_asks_may_not)
{
	unsigned before = h.looked;
	const char *at, *next;
	pthread_t thread;
	struct reply r;
	json_t *o;

	pthread_create(&thread, NULL, take_the_state_away, &before);
	https(OPERATOR, "/v1/events", NULL, SPAN_EMPTY, &r);
	pthread_join(thread, NULL);
	set(&h.no_view, false);
	assert_int_equal(r.curl, CURLE_OK);
	assert_int_equal(r.http, 200);
	assert_string_equal(r.type, "text/event-stream");
	at = (const char *)r.body.p;
	assert_memory_equal(at, "data: {", 7);
	next = memmem(at, r.body.len, "\n\ndata: {", 9);
	assert_non_null(next);
	o = json_loadb(at + 6, (size_t)(next - at) - 6, 0, NULL);
	assert_int_equal(number(o, "id"), 1);
	json_decref(o);
}

TEST(who_looks_may_leave_at_any_time)
{
	struct reply r;

	https_call(OPERATOR,
	    (struct call){.path = "/v1/events", .get = true, .timeout_ms = 250},
	    &r);
	assert_int_equal(r.curl, CURLE_OPERATION_TIMEDOUT);
	(void)get_json(OPERATOR, "/v1/status", 200);
}

TEST(of_events_without_a_body_there_is_a_head)
{
	struct reply r;

	https_call(
	    OPERATOR, (struct call){.path = "/v1/events", .head = true}, &r);
	assert_int_equal(r.curl, CURLE_OK);
	assert_int_equal(r.http, 200);
	assert_string_equal(r.type, "text/event-stream");
}

static size_t found(const char *query, long long until_ms)
{
	char path[100];

	snprintf(path, sizeof(path), "/v1/certs?before=99999&%s%lld", query,
	    until_ms);
	return json_array_size(
	    json_object_get(get_json(OPERATOR, path, 200), "certs"));
}

TEST(certificates_are_found_by_pod_and_time)
{
	char serial[2 * CA_SERIAL_LEN + 1];
	long long second_ms = 0;

	for (uint8_t i = 1; i <= 3; i++) {
		issue(i, ID, serial);
		if (i == 2) /* as world_issue sets an entry's time */
			second_ms = (long long)(h.world.log_s * 1000 +
						h.world.index - 1);
	}
	assert_int_equal(found("pod=pod-", 1), 3);
	assert_int_equal(found("pod=p-", 1), 3);
	assert_int_equal(found("pod=p-", 2), 0);
	assert_int_equal(found("until_ms=", second_ms + 3600000), 3);
	assert_int_equal(found("until_ms=", second_ms), 2);
	assert_int_equal(found("until_ms=", second_ms - 3600000), 0);
}
