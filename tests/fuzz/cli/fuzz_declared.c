/* The file of quorate apply: whatever is refused is so with file and line. */
#include <stdlib.h>
#include <string.h>

#include "cli/policy/declared.h"
#include "../fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct ca_view empty;
	struct declared d = {
	    .path = "none/f", .view = &empty, .prune = size % 2 == 0};
	struct err e = {0};

	if (declared_read(&d, span_of(data, size), &e) != E_OK &&
	    strstr(e.text, "none/f:") == NULL)
		abort();
	declared_free(&d);
	return 0;
}
