/* The name of a tile, as strangers ask for it: there is one way to write it. */
#include <stdlib.h>

#include "ca/tlog/tlog.h"
#include "../fuzz.h"

static void add_number(struct buf *out, uint64_t n, bool last)
{
	if (n >= 1000)
		add_number(out, n / 1000, false);
	buf_printf(out, "%s%03u%s", last ? "" : "x", (unsigned)(n % 1000),
	    last ? "" : "/");
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *name = span_dup_str(span_of(data, size));
	FREED struct buf again = {0};
	struct tile t;

	if (name != NULL && tile_read(name, &t)) {
		if (t.entries)
			buf_add_str(&again, "entries/");
		else
			buf_printf(&again, "%u/", t.level);
		add_number(&again, t.n, true);
		if (t.width != TILE_WIDTH)
			buf_printf(&again, ".p/%u", t.width);
		if (!span_eq_str(buf_span(&again), name))
			abort();
	}
	free(name);
	return 0;
}
