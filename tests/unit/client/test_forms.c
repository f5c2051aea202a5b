/* The forms of HTTP that other people's servers use, on real connections. */
#include "../test.h"
#include "client/client_internal.h"
#include "client/get.h"
#include "client/post.h"
#include "fake.h"

#define WAIT_MS 10000 /* an upper bound */
#define OK "HTTP/1.1 200 OK\r\n"
#define SIZED OK "Content-Length: 2\r\n\r\nhi"
#define CHUNKS OK "Transfer-Encoding: chunked\r\n\r\n"

static struct fake *server;
static struct buf body, asked;
static char url[80];

void before_all(void)
{
	fake_global_init();
}

void after_each(void)
{
	if (server != NULL)
		fake_stop(server);
	server = NULL;
	buf_free(&body);
	buf_free(&asked);
}

static void serve(struct span answer, bool last)
{
	after_each();
	server = fake_start_raw(answer, last);
	(void)snprintf(url, sizeof(url), "https://%s/a/b", fake_name(server));
}

static enum code get(const char *answer)
{
	const struct get_options o = {
	    .roots = fake_root_pem(), .body_max = 100, .answer_ms = WAIT_MS};
	enum code rc;

	serve(span_str(answer), true);
	rc = get_url(&body, span_str(url), &o, &err);
	fake_posted(server, &asked);
	buf_add_u8(&asked, 0);
	return rc;
}

TEST(a_body_is_read_in_each_form)
{
	static const char *const rows[] = {SIZED, "HTTP/1.0 200\n\nhi",
	    "HTTP/1.1 100 Continue\r\n\r\n" SIZED,
	    "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n" SIZED,
	    OK "Connection: keep-alive\r\n\r\nhi",
	    OK "Transfer-Encoding: binary\r\nContent-Length: 2\r\n\r\nhi",
	    OK "Content-Length:\r\n 2\r\n\r\nhi!",
	    OK "Content-Length: 2, 2\r\n\r\nhi!",
	    CHUNKS "2;a=1\r\nhi\r\n0;b\r\nDigest: x\r\n\r\n",
	    CHUNKS "1 \nh\n\n1\ni\n0\n\n"};
	int wrong = 0;

	for (size_t i = 0; i < ROWS(rows); i++)
		if (get(rows[i]) != E_OK ||
		    !span_eq_str(buf_span(&body), "hi")) {
			print_error("row %zu: %s\n", i, err.text);
			wrong++;
		}
	assert_int_equal(wrong, 0);
}

TEST(a_response_that_cannot_be_used_has_its_reason)
{
	static const char *const rows[][2] = {
	    {"HTTP/1.1 101 Switching\r\n\r\n", "another protocol"},
	    {OK "Content-Length: 3\r\n\r\nhi", "cut short"},
	    {CHUNKS "2\r\nhi\r\n", "cut short"}, {"SSH-2.0\r\n", "not HTTP"},
	    {OK "Content-Length: 101\r\n\r\n", "the limit is 100 bytes"}};

	for (size_t i = 0; i < ROWS(rows); i++)
		REFUSED(get(rows[i][0]), E_UNAVAILABLE, rows[i][1]);
}

static enum code get_until_reset(const char *response)
{
	const struct get_options o = {
	    .roots = fake_root_pem(), .body_max = 100, .answer_ms = WAIT_MS};

	serve(span_str(response), true);
	fake_resets(server);
	return get_url(&body, span_str(url), &o, &err);
}

TEST(a_reset_does_not_end_a_body)
{
	REFUSED(get_until_reset(OK "\r\nhalf"), E_UNAVAILABLE, "reset by peer");
}

TEST(a_reset_does_not_hide_the_status_of_a_refusal)
{
	assert_int_not_equal(get_until_reset("HTTP/1.1 404 No\r\n\r\n"), E_OK);
	assert_non_null(strstr(err.text, "404"));
}

TEST(a_request_accepts_any_type)
{
	MUST(get(SIZED));
	assert_non_null(strstr((char *)asked.p, "\r\nAccept: */*\r\n"));
}

TEST(any_redirect_is_followed_without_its_dot_segments)
{
	REFUSED(get("HTTP/1.1 300 Choose\r\nLocation:\r\n ../c#d\r\n\r\n"),
	    E_UNAVAILABLE, "redirects");
	assert_memory_equal(asked.p, "GET /c HTTP/1.1\r\n", 17);
}

static struct post *post_to(const char *answer, const char *authorization)
{
	struct post_options o = {.roots = fake_root_pem(),
	    .answer_ms = WAIT_MS,
	    .authorization = authorization};
	struct post *p;

	serve(span_str(answer), false);
	MUST(url_parse(span_str(url), &o.url, &err));
	MUST(post_open(&p, &o, &err));
	return p;
}

/* The server never hangs up, and the 500 must not answer the next request. */
TEST(a_connection_is_kept_only_after_a_clean_end)
{
	static const struct {
		const char *answer;
		size_t connections;
	} rows[] = {{"HTTP/1.1 204 None\r\n\r\n", 1},
	    {OK "Connection: keep-alive\r\n\r\n", 2},
	    {"HTTP/1.1 102 Wait\r\n\r\n" SIZED, 1},
	    {CHUNKS "0\r\nDigest: x\r\n\r\n", 1},
	    {OK "Connection: x, Close\r\nContent-Length: 0\r\n\r\n", 2},
	    {"HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n", 2},
	    {SIZED "HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n", 2}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct post *p = post_to(rows[i].answer, NULL);
		struct post_answer a;

		for (int n = 0; n < 2; n++) {
			MUST(post_send(p, "a/b", span_str("x"), &a, &err));
			assert_int_equal(a.status / 100, 2);
		}
		post_close(p);
		assert_int_equal(fake_connections(server), rows[i].connections);
	}
}

TEST(a_line_break_in_a_header_is_never_sent)
{
	struct post *p = post_to(SIZED, "a\r\nX: b");
	struct post_answer a;

	REFUSED(post_send(p, "a/b", span_str("x"), &a, &err), E_UNAVAILABLE,
	    "line break");
	post_close(p);
	assert_int_equal(fake_asked(server), 0);
}

/* ---- HTTP/2 ---- */

static void note_header(void *arg, struct span name, struct span value)
{
	buf_printf(arg, "%.*s=%.*s;", SPAN_ARG(name), SPAN_ARG(value));
}

/* So many times 103 with an age, and then 200.  `body` gets the headers. */
static enum verdict ask_h2(int interims)
{
	static const char settings[] = "\0\0\0\4\0\0\0\0\0",
			  hints[] = "\0\0\11\1\4\0\0\0\1\10\003103\17\6\0017",
			  final[] = "\0\0\1\1\5\0\0\0\1\x88";
	struct attempt a = {.method = "POST",
	    .path = "/",
	    .http2 = true,
	    .on_header = note_header,
	    .arg = &body};
	FREED struct buf frames = {0};
	const char *name;
	struct client *c;
	enum verdict v;

	buf_add(&frames, settings, sizeof(settings) - 1);
	for (int i = 0; i < interims; i++)
		buf_add(&frames, hints, sizeof(hints) - 1);
	buf_add(&frames, final, sizeof(final) - 1);
	serve(buf_span(&frames), false);
	name = fake_name(server);
	MUST(client_open(&c,
	    &(struct client_options){.servers = &name,
		.servers_n = 1,
		.root_pem = fake_root_pem(),
		.connect_ms = WAIT_MS},
	    &err));
	v = attempt_run(c, &c->servers[0], &a, &err);
	attempt_free(&a);
	client_close(c);
	return v;
}

TEST(http2_hides_interim_responses)
{
	assert_int_equal(ask_h2(100), TRY_DONE);
	assert_true(span_eq_str(buf_span(&body), ":status=200;"));
}

TEST(http2_bounds_interim_responses)
{
	assert_int_equal(ask_h2(101), TRY_LOST);
}
