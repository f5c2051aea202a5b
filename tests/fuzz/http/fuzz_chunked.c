/* A chunked body is within its limit, and the same at once as byte by byte. */
#include "../fuzz.h"
#include "http/message/chunked.h"

#define MAX 1000

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct chunked whole = {.max = MAX}, slowly = whole;
	struct buf a = {0}, b = {0};
	struct span in = span_of(data, size);
	enum code rc = chunked_feed(&whole, &in, &a, NULL), slow_rc = E_OK;

	for (size_t i = 0; slow_rc == E_OK && i < size; i++) {
		in = span_of(data + i, 1);
		slow_rc = chunked_feed(&slowly, &in, &b, NULL);
	}
	HOLDS(rc == slow_rc && whole.stage == slowly.stage);
	HOLDS(a.len <= MAX && span_eq(buf_span(&a), buf_span(&b)));
	buf_free(&a);
	buf_free(&b);
	return 0;
}
