/* A response is within its limits, and the same at once as byte by byte.  Its
 * Location resolves to a URL that resolves to itself. */
#include <string.h>

#include "../fuzz.h"
#include "base/url.h"
#include "http/message/response.h"

#define MAX 1000

static void follow(struct span location)
{
	const struct url base = {
	    .authority = span_str("a"), .path = span_str("/b/c?d")};
	struct buf once = {0}, twice = {0};
	struct url next;

	HOLDS(location.len == 0 ||
	      memchr(location.p, '\r', location.len) == NULL);
	url_resolve(&once, &base, location);
	url_resolve(&twice, &base, buf_span(&once));
	if (url_parse_target(buf_span(&once), &next, NULL) == E_OK)
		HOLDS(span_eq(buf_span(&once), buf_span(&twice)));
	buf_free(&once);
	buf_free(&twice);
}

static void read_twice(struct span text, enum response_to to)
{
	struct response whole = {.to = to, .body_max = MAX}, slowly = whole;
	struct span in = text;
	enum code rc = response_feed(&whole, &in, NULL), slow_rc = E_OK;

	for (size_t i = 0; slow_rc == E_OK && i < text.len; i++) {
		in = span_of(text.p + i, 1);
		slow_rc = response_feed(&slowly, &in, NULL);
	}
	HOLDS(rc == slow_rc && whole.stage == slowly.stage);
	HOLDS(whole.status == slowly.status && whole.keep == slowly.keep);
	HOLDS(whole.body.len <= MAX && slowly.body.len <= MAX);
	HOLDS(rc != E_OK ||
	      span_eq(buf_span(&whole.body), buf_span(&slowly.body)));
	HOLDS(!response_has_head(&whole) || whole.status >= 200);
	follow(response_redirect(&whole));
	response_free(&whole);
	response_free(&slowly);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	read_twice(span_of(data, size), RESPONSE_TO_GET);
	read_twice(span_of(data, size), RESPONSE_TO_POST);
	read_twice(span_of(data, size), RESPONSE_TO_CONNECT);
	return 0;
}
