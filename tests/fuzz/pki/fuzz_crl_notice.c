/* Notices from the node's data directory or from a peer.  One that is read is
 * written back as the same bytes. */
#include <stdlib.h>

#include "../fuzz.h"
#include "pki/crl_notice.h"

static size_t notices;

int fuzz_end(void)
{
	return notices == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct span list = span_of(data, size);
	struct crl_notice n;

	for (; crl_notice_next(&list, &n); notices++) {
		FREED struct buf out = {0};

		crl_notice_put(&out, &n);
		if (out.len > 103 || out.len > size - list.len ||
		    !span_eq(
			buf_span(&out), span_of(list.p - out.len, out.len)))
			abort();
	}
	return 0;
}
