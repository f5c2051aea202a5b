/* test_chunked.c -- Chunked bodies, however they are cut. */
#include "../test.h"
#include "http/message/chunked.h"

#define MAX 300
#define DRAWS 2000

static struct chunked c;
static struct buf body, sent;

void after_each(void)
{
	buf_free(&body);
	buf_free(&sent);
}

static enum code feed(struct span *in)
{
	c = (struct chunked){.max = MAX};
	buf_clear(&body);
	return chunked_feed(&c, in, &body, &err);
}

TEST(the_body_ends_before_the_next_request)
{
	struct span in = span_str("2;a=\"b\"\r\n{}\r\n00A\r\n0123456789\r\n"
				  "0\r\nDigest: x\r\n\r\nGET");

	MUST(feed(&in));
	assert_int_equal(c.stage, CHUNKED_DONE);
	assert_true(span_eq_str(buf_span(&body), "{}0123456789"));
	assert_true(span_eq_str(in, "GET"));
}

TEST(what_a_proxy_might_read_differently_is_refused)
{
	static const char *const rows[] = {"1\na", "1\r\na\n", "1\r\nab\r\n",
	    "\r\n", ";x\r\n", "0x1\r\n", "-1\r\n", "1 \r\n", " 1\r\n",
	    "1;a\nb\r\n", "1\rx", "0\r\na\n\r\n"};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct span in = span_str(rows[i]);

		REFUSED(feed(&in), E_INVAL, "malformed");
	}
}

TEST(the_body_and_its_framing_are_limited)
{
	struct span in = span_str("ffffffffffffffff1\r\n");

	REFUSED(feed(&in), E_EXHAUSTED, "300 bytes");
	for (int i = 0; i < MAX; i++)
		buf_add_str(&sent, "1\r\nx\r\n");
	in = buf_span(&sent);
	MUST(feed(&in));
	in = span_str("1");
	REFUSED(chunked_feed(&c, &in, &body, &err), E_EXHAUSTED, "300 bytes");
	buf_clear(&sent);
	buf_printf(&sent, "%0*d", CHUNKED_FRAMING_MAX + 1, 0);
	in = buf_span(&sent);
	REFUSED(feed(&in), E_INVAL, "too long");
}

TEST(any_chunks_in_any_pieces_give_the_same_body)
{
	unsigned short seed[3] = {29, 20, 1};
	uint8_t data[MAX];

	for (int i = 0; i < DRAWS; i++) {
		size_t len = (size_t)nrand48(seed) % (MAX + 1), n;

		buf_clear(&sent);
		for (size_t at = 0; at < len; at++)
			data[at] = (uint8_t) "\r\n0;x"[nrand48(seed) % 5];
		for (size_t at = 0; at < len; at += n) {
			n = 1 + (size_t)nrand48(seed) % (len - at);
			buf_printf(
			    &sent, "%zx\r\n%.*s\r\n", n, (int)n, data + at);
		}
		buf_add_str(&sent, "0\r\n\r\n");
		MUST(feed(&(struct span){0}));
		for (size_t at = 0; at < sent.len; at += n) {
			struct span piece;

			n = 1 + (size_t)nrand48(seed) % (sent.len - at);
			piece = span_of(sent.p + at, n);
			assert_int_not_equal(c.stage, CHUNKED_DONE);
			MUST(chunked_feed(&c, &piece, &body, &err));
		}
		assert_int_equal(c.stage, CHUNKED_DONE);
		assert_true(span_eq(buf_span(&body), span_of(data, len)));
	}
}
