/* A summary that is accepted is written again as one that is, with the same
 * totals.  The target adds the CRC, which a fuzzer cannot guess. */
#include <stdlib.h>

#include "base/crc32c.h"
#include "../fuzz.h"
#include "store/summary_file.h"

static uint64_t total(const struct range_list *l)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < l->n; i++)
		sum += l->v[i].sum + 3 * l->v[i].bytes;
	return sum;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t fingerprint[SHA256_LEN];
	struct range_list l, again = {0};
	struct buf file = {0};

	HOLDS(size == 0 || buf_add(&file, data, size));
	HOLDS(buf_add_u32be(&file, crc32c(0, data, size)));
	if (summary_decode(buf_span(&file), fingerprint, &l)) {
		HOLDS(l.n > 0 && l.v[0].key_len == 0);
		buf_clear(&file);
		summary_encode(&file, fingerprint, &l);
		HOLDS(summary_decode(buf_span(&file), fingerprint, &again));
		HOLDS(again.n <= l.n && total(&again) == total(&l));
	}
	free(l.v);
	free(again.v);
	buf_free(&file);
	return 0;
}
