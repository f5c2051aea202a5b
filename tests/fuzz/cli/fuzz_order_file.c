/* An approval request's file: what is read is written again with the same
 * blocks, as `quorate sign` does. */
#include <stdlib.h>

#include "../fuzz.h"
#include "cli/change/order_file.h"

static bool same(struct order_blocks a, struct order_blocks b)
{
	return span_eq(a.order, b.order) && span_eq(a.next, b.next) &&
	       span_eq(a.recovery, b.recovery) &&
	       span_eq(a.afterwards, b.afterwards);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct order_file f = {0}, again = {0};
	struct buf text = {0};

	if (order_file_parse(&f, span_of(data, size), NULL) == E_OK) {
		struct order_blocks blocks = order_file_blocks(&f);

		if (order_file_text(&text, &blocks, NULL) != E_OK ||
		    order_file_parse(&again, buf_span(&text), NULL) != E_OK ||
		    !same(blocks, order_file_blocks(&again)) ||
		    order_file_repeats(&f).len > f.afterwards.len)
			abort();
	}
	order_file_free(&f);
	order_file_free(&again);
	buf_free(&text);
	return 0;
}
