/* A witness as policy names it, and from the next line on what it answers: no
 * cosignature, for nobody has signed this head. */
#include <stdlib.h>

#include "ca/model/names.h"
#include "client/witness.h"
#include "../fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const int statuses[] = {200, 409};
	const struct ca_head head = {.tree_size = 9};
	struct span body = span_of(data, size), line;
	struct log_witness w;

	if (log_witness_read(name_next_part(&body, '\n'), &w, NULL) != E_OK)
		return 0;
	for (size_t i = 0; i < ROWS(statuses); i++) {
		const struct post_answer a = {statuses[i], body};
		uint64_t has = 0;

		if (witness_answer(&a, &w.key, span_str("td"), &head, &line,
			&has, NULL) == E_OK)
			abort();
	}
	return 0;
}
