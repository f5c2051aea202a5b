/* Percent-decoding: text never grows, decoding in place or into a short buffer
 * gives the same bytes, and the decoders agree on what both can represent. */
#include <stdlib.h>
#include <string.h>

#include "base/percent.h"
#include "../fuzz.h"

/* Exactly size bytes, so that a sanitizer sees a write past them. */
static char *decode(struct span text, size_t size)
{
	char *out = malloc(size);

	if (out == NULL)
		abort();
	percent_decode_text(out, size, text);
	return out;
}

static void check_in_place(struct span input, const char *whole)
{
	char *text = strndup((const char *)input.p, input.len);
	char *strict = strndup((const char *)input.p, input.len);
	struct span got;

	if (text == NULL || strict == NULL)
		abort();
	percent_decode_text(text, strlen(text) + 1, span_str(text));
	HOLDS(strcmp(text, whole) == 0);
	if (!percent_decode_strict(strict, &got))
		HOLDS(strchr(whole, '%') != NULL);
	else if (strlen(strict) == got.len)
		HOLDS(span_eq_str(got, whole));
	else
		HOLDS(strstr(whole, "%00") != NULL);
	free(text);
	free(strict);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct span input = span_of(data, size);
	char *whole = decode(input, size + 1);
	char *cut = decode(input, size / 2 + 1);

	HOLDS(strlen(whole) <= size);
	HOLDS(strncmp(cut, whole, size / 2) == 0);
	if (size > 0)
		check_in_place(input, whole);
	free(whole);
	free(cut);
	return 0;
}
