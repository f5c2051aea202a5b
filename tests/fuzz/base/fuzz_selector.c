/* A label selector: a malformed one has an error text and matches nothing, and
 * a valid one means the same when it is written twice. */
#include <string.h>

#include "base/selector.h"
#include "../fuzz.h"

static const char *label(const void *arg, struct span key)
{
	(void)arg;
	return key.len % 2 == 1 ? "prod" : NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf text = {0}, twice = {0};
	struct err e = {0};
	const char *once;
	bool matches;

	buf_add(&text, data, size);
	HOLDS(buf_add_u8(&text, 0));
	once = (const char *)text.p;
	matches = selector_matches(once, label, NULL);
	if (selector_check(once, &e) != E_OK) {
		HOLDS(!matches && strstr(e.text, "expected") != NULL);
	} else {
		buf_printf(&twice, "%s,%s", once, once);
		HOLDS(buf_add_u8(&twice, 0));
		MUST(selector_check((const char *)twice.p, &err));
		HOLDS(selector_matches((const char *)twice.p, label, NULL) ==
		      matches);
	}
	buf_free(&text);
	buf_free(&twice);
	return 0;
}
