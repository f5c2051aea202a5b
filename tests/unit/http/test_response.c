/* test_response.c -- Responses in each form, however they are cut. */
#include "../test.h"
#include "http/message/response.h"

#define MAX 300
#define DRAWS 3000
#define OK "HTTP/1.1 200 OK\r\n"
#define CHUNKED "Transfer-Encoding: chunked\r\n"

static struct response r;
static struct buf sent;
static struct span left;
static unsigned short seed[3] = {91, 12, 6};

void after_each(void)
{
	response_free(&r);
	buf_free(&sent);
}

static enum code feed(struct span in)
{
	response_free(&r);
	r = (struct response){.body_max = MAX};
	left = in;
	return response_feed(&r, &left, &err);
}

TEST(a_response_ends_where_rfc_9112_says)
{
	static const struct {
		const char *text, *body;
		bool keep;
	} rows[] = {
	    {"\r\nHTTP/1.1  200\nContent-Length:1\n\na", "a", true},
	    {"HTTP/1.1 204 \r\nContent-Length: 9\r\n\r\n", "", true},
	    {"HTTP/1.1 304 Same\r\n" CHUNKED "\r\n", "", true},
	    {"HTTP/1.1 100\r\nContent-Length: 9\r\nConnection: close\r\n\r\n" OK
	     "Content-Length: 0\r\n\r\n",
		"", true},
	    {OK "Content-Length: 1\r\nno colon\r\ncontent-length: 01\r\n\r\na",
		"a", true},
	    {OK "X: y\r\n Content-Length: 9\r\nContent-Length: 1\r\n\r\na", "a",
		true},
	    {OK "Transfer-Encoding: identity, Chunked\r\n\r\n0\r\n\r\n", "",
		true},
	    {OK CHUNKED "\r\n 1\t; a=\"b\"\r\na\r\n0\r\nA: b\r\n c\r\n\r\n",
		"a", true},
	    {OK CHUNKED "Content-Length: 9\r\n\r\n1\r\na\r\n0\r\n\r\n", "a",
		false},
	    {"HTTP/1.0 200\r\nConnection: Keep-Alive\r\nContent-Length: "
	     "0\r\n\r\n",
		"", true},
	    {"HTTP/1.0 200\r\nConnection: keep-alive\r\n" CHUNKED
	     "\r\n0\r\n\r\n",
		"", false},
	    {"HTTP/1.1 302\r\nConnection: keep-alive\r\n\r\n", "", false},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		buf_clear(&sent);
		buf_printf(&sent, "%sNEXT", rows[i].text);
		MUST(feed(buf_span(&sent)));
		if (r.stage != RESPONSE_DONE || !span_eq_str(left, "NEXT") ||
		    !span_eq_str(buf_span(&r.body), rows[i].body) ||
		    r.keep != rows[i].keep)
			fail_msg("%s", rows[i].text);
	}
}

TEST(a_malformed_response_is_refused_with_the_reason)
{
	static const char *const rows[][2] = {{"\x15", "not HTTP"},
	    {"HTTP/2 200\r\n", "not HTTP"}, {"HTTP/1.1 20\r\n", "not HTTP"},
	    {"HTTP/1.1 099\r\n", "not HTTP"}, {"HTTP/1.1 2000\r\n", "not HTTP"},
	    {"HTTP/1.1 101 Switching\r\n\r\n", "another protocol"},
	    {OK "Content-Length: -1\r\n\r\n", "Content-Length"},
	    {OK "Content-Length:\r\n\r\n", "Content-Length"},
	    {OK "Content-Length: 1\r\nContent-Length: 2\r\n\r\n", "differ"},
	    {OK CHUNKED "\r\n0x1\r\n", "chunked response"},
	    {OK CHUNKED "\r\n1\r\nab\r\n", "chunked response"}};

	for (size_t i = 0; i < ROWS(rows); i++)
		REFUSED(feed(span_str(rows[i][0])), E_INVAL, rows[i][1]);
}

TEST(a_header_is_unfolded_and_has_no_line_break)
{
	static const char text[] = OK "A:\t1\r\n\t 2\r3\0004 \r\na: 5\r\n\r\n";

	MUST(feed(span_of(text, sizeof(text) - 1)));
	assert_true(span_eq_str(response_header(&r, "a"), "1 2 3 4"));
	assert_int_equal(response_header(&r, "b").len, 0);
}

static enum code feed_repeated(const char *first, const char *each, size_t n)
{
	buf_clear(&sent);
	buf_add_str(&sent, first);
	while (n-- > 0)
		buf_add_str(&sent, each);
	return feed(buf_span(&sent));
}

TEST(each_part_has_a_limit)
{
	const size_t room = RESPONSE_HEAD_MAX - strlen(OK);

	MUST(feed_repeated("", "HTTP/1.1 102\n\n", RESPONSE_INTERIM_MAX));
	REFUSED(feed_repeated("", "HTTP/1.1 102\n\n", RESPONSE_INTERIM_MAX + 1),
	    E_EXHAUSTED, "100 interim");
	MUST(feed_repeated(OK, "x", room));
	REFUSED(feed_repeated(OK, "x", room + 1), E_EXHAUSTED, "headers");
	REFUSED(feed_repeated("", "\n", RESPONSE_HEAD_MAX + 1), E_EXHAUSTED,
	    "headers");
	MUST(feed_repeated(OK "\r\n", "x", MAX));
	REFUSED(feed_repeated(OK "\r\n", "x", MAX + 1), E_EXHAUSTED, "300");
	REFUSED(feed_repeated(OK CHUNKED "\r\n", "1\nx\n", MAX + 1),
	    E_EXHAUSTED, "response is too long");
	REFUSED(
	    feed_repeated(OK CHUNKED "\r\n", " ", CHUNKED_FRAMING_LENIENT + 1),
	    E_INVAL, "too long");
}

static size_t draw(size_t n)
{
	return (size_t)nrand48(seed) % n;
}

static const char *eol(void)
{
	return draw(2) == 0 ? "\n" : "\r\n";
}

static void add_chunks(struct span body)
{
	static const char *const extensions[] = {"", " ", ";a", " ;a=\"1;2\""};

	buf_printf(&sent, "Transfer-Encoding: chunked%s%s", eol(), eol());
	for (size_t at = 0, n; at < body.len; at += n) {
		n = 1 + draw(body.len - at);
		buf_printf(&sent, "%zX%s%s%.*s%s", n, extensions[draw(4)],
		    eol(), (int)n, body.p + at, eol());
	}
	buf_printf(
	    &sent, "0%s%s%s", eol(), draw(2) == 0 ? "" : "A: b\n", eol());
}

/* Returns whether only the connection's end ends it. */
static bool draw_response(struct span body)
{
	size_t framing = draw(3);

	buf_clear(&sent);
	for (size_t n = draw(4); n > 0; n--)
		buf_printf(
		    &sent, "HTTP/1.1 103%sA: early%s%s", eol(), eol(), eol());
	buf_printf(&sent, "HTTP/1.1 200%s%sA:%s final%s",
	    draw(2) == 0 ? "" : " OK", eol(), draw(2) == 0 ? "" : eol(), eol());
	if (framing == 0) {
		add_chunks(body);
		return false;
	}
	if (framing == 1)
		buf_printf(&sent, "Content-Length: %zu%s", body.len, eol());
	buf_printf(&sent, "%s%.*s", eol(), SPAN_ARG(body));
	return framing == 2;
}

TEST(any_form_in_any_pieces_gives_the_same_body_and_no_early_end)
{
	uint8_t data[MAX];

	for (int i = 0; i < DRAWS; i++) {
		struct span body = span_of(data, draw(MAX + 1));
		bool open;

		for (size_t at = 0; at < body.len; at++)
			data[at] = (uint8_t) "\r\n0; H"[draw(6)];
		open = draw_response(body);
		MUST(feed(SPAN_EMPTY));
		for (size_t at = 0, n; at < sent.len; at += n) {
			n = 1 + draw(sent.len - at);
			left = span_of(sent.p + at, n);
			assert_false(!open && response_end(&r));
			MUST(response_feed(&r, &left, &err));
			assert_int_equal(left.len, 0);
		}
		assert_int_equal(r.keep, !open);
		assert_true(response_end(&r));
		assert_true(span_eq(buf_span(&r.body), body));
		assert_true(span_eq_str(response_header(&r, "a"), "final"));
	}
}
