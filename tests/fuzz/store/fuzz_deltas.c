/* A row of deltas adds the same totals however the keys are divided. */
#include "../fuzz.h"
#include "store/summary_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct range all = {0};
	struct range parts[] = {{.key_len = 0}, {.key = {9}, .key_len = 1},
	    {.key = {255}, .key_len = RANGE_KEY_MAX}};
	struct range_list one = {&all, 1, 1}, three = {parts, 3, 3};
	bool ok = summary_add_deltas(&one, span_of(data, size));

	HOLDS(summary_add_deltas(&three, span_of(data, size)) == ok);
	HOLDS(!ok || size <= (size_t)DELTAS_PER_ROW * (1 + RANGE_KEY_MAX + 16));
	HOLDS(all.sum == parts[0].sum + parts[1].sum + parts[2].sum);
	HOLDS(all.bytes == parts[0].bytes + parts[1].bytes + parts[2].bytes);
	return 0;
}
