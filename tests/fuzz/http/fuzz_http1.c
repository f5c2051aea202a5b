/* The head of an HTTP/1.1 request. */
#include <stdlib.h>
#include <string.h>

#include "http/server/http1.h"
#include "../fuzz.h"

static void within(struct span s, const uint8_t *data, size_t size)
{
	if (s.len > 0 && (s.p < data || s.p + s.len > data + size))
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct http1_request r;
	struct err e = {0};
	int status = 0;

	if (http1_parse(span_of(data, size), &r, &status, &e) != E_OK) {
		if (status < 400 || status > 599)
			abort();
		return 0;
	}
	within(r.path, data, size);
	within(r.query, data, size);
	within(r.content_type, data, size);
	within(r.if_none_match, data, size);
	within(r.authorization, data, size);
	within(r.host, data, size);
	within(r.origin, data, size);
	within(r.fetch_site, data, size);
	/* It ends where the connection looks for its end, and not before. */
	if (r.path.len == 0 || size < 4 ||
	    memmem(data, size, "\r\n\r\n", 4) != data + size - 4)
		abort();
	return 0;
}
