/* The head of an HTTP/1.1 request: what is taken, and what two readers might
 * read differently. */
#include "../test.h"
#include "http/server/http1.h"

#define HOST "Host: x\r\n"

TEST(requests_are_read)
{
	static const struct {
		const char *text;
		enum http1_method method;
		const char *path, *query;
		size_t body;
		bool keep, expects;
	} rows[] = {
	    {"GET / HTTP/1.1\r\n" HOST "\r\n", HTTP1_GET, "/", "", 0, true,
		false},
	    {"GET /a?b=c?d HTTP/1.0\r\n\r\n", HTTP1_GET, "/a", "b=c?d", 0,
		false, false},
	    {"HEAD http://h:1/a HTTP/1.1\r\nhOST:x\r\n\r\n", HTTP1_HEAD, "/a",
		"", 0, true, false},
	    {"POST /a HTTP/1.1\r\n" HOST "Content-Length:  12 \r\n"
	     "Expect: 100-Continue\r\nConnection: x, Close\r\n\r\n",
		HTTP1_POST, "/a", "", 12, false, true},
	    {"BREW /a HTTP/1.1\r\n" HOST "\r\n", HTTP1_OTHER, "/a", "", 0, true,
		false},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct http1_request r;
		int status = 0;

		if (http1_parse(span_str(rows[i].text), &r, &status, &err) !=
		    E_OK)
			fail_msg("%s: %s", rows[i].text, err.text);
		assert_int_equal(r.method, rows[i].method);
		assert_true(span_eq_str(r.path, rows[i].path));
		assert_true(span_eq_str(r.query, rows[i].query));
		assert_int_equal(r.body_len, rows[i].body);
		assert_int_equal(r.keep, rows[i].keep);
		assert_int_equal(r.expects, rows[i].expects);
	}
}

TEST(what_can_be_read_in_two_ways_is_refused)
{
	static const struct {
		const char *why, *text;
		int status;
	} rows[] = {
	    {"no host", "GET / HTTP/1.1\r\n\r\n", 400},
	    {"no host, and it ends",
		"GET / HTTP/1.1\r\nConnection: close\r\n\r\n", 400},
	    {"two hosts", "GET / HTTP/1.1\r\n" HOST HOST "\r\n", 400},
	    {"chunks and a length",
		"POST / HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n"
		"Content-Length: 0\r\n\r\n",
		400},
	    {"chunks in HTTP/1.0",
		"POST / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n", 400},
	    {"another coding",
		"POST / HTTP/1.1\r\n" HOST
		"Transfer-Encoding: gzip, chunked\r\n\r\n",
		501},
	    {"two lengths",
		"POST / HTTP/1.1\r\n" HOST "Content-Length: 1\r\n"
		"Content-Length: 1\r\n\r\n",
		400},
	    {"a list of lengths",
		"POST / HTTP/1.1\r\n" HOST "Content-Length: 1, 1\r\n\r\n", 400},
	    {"a negative length",
		"POST / HTTP/1.1\r\n" HOST "Content-Length: -1\r\n\r\n", 400},
	    {"no length", "POST / HTTP/1.1\r\n" HOST "Content-Length:\r\n\r\n",
		400},
	    {"a length of 16 digits",
		"POST / HTTP/1.1\r\n" HOST
		"Content-Length: 9999999999999999\r\n\r\n",
		400},
	    {"a space before the colon",
		"GET / HTTP/1.1\r\n" HOST "Content-Length : 1\r\n\r\n", 400},
	    {"a header that goes on", "GET / HTTP/1.1\r\n" HOST " y\r\n\r\n",
		400},
	    {"a line without CR", "GET / HTTP/1.1\r\nHost: x\n\r\n", 400},
	    {"a CR within a line", "GET / HTTP/1.1\r\nHost: x\ry\r\n\r\n", 400},
	    {"no colon", "GET / HTTP/1.1\r\nHost\r\n\r\n", 400},
	    {"no path", "GET  HTTP/1.1\r\n" HOST "\r\n", 400},
	    {"a host only", "GET http://x HTTP/1.1\r\n" HOST "\r\n", 400},
	    {"two spaces", "GET  / HTTP/1.1\r\n" HOST "\r\n", 400},
	    {"HTTP/0.9", "GET /\r\n\r\n", 400},
	    {"HTTP/2", "GET / HTTP/2.0\r\n" HOST "\r\n", 505},
	    {"no end", "GET / HTTP/1.1\r\n" HOST, 400},
	    {"nothing", "", 400},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct http1_request r;
		int status = 0;

		if (http1_parse(span_str(rows[i].text), &r, &status, &err) ==
			E_OK ||
		    status != rows[i].status)
			fail_msg("%s: %d %s", rows[i].why, status, err.text);
	}
}
