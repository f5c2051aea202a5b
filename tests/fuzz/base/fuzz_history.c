/* A history that is accepted is written again as the same one.  The target adds
 * the CRC, which a fuzzer cannot guess. */
#include "base/crc32c.h"
#include "base/history.h"
#include "../fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf file = {0}, first = {0}, second = {0};
	struct history h;

	HOLDS(size == 0 || buf_add(&file, data, size));
	HOLDS(buf_add_u32be(&file, crc32c(0, data, size)));
	if (history_read(&h, buf_span(&file))) {
		history_write(&h, &first);
		HOLDS(first.len == file.len);
		HOLDS(history_read(&h, buf_span(&first)));
		history_write(&h, &second);
		HOLDS(span_eq(buf_span(&first), buf_span(&second)));
	}
	buf_free(&file);
	buf_free(&first);
	buf_free(&second);
	return 0;
}
