/* The proof that somebody shows.  Its head is signed, in the corpus, by this
 * key: so what nobody signs, the record and the path to it, is looked at. */
#include <stdlib.h>

#include "cli/log/log_proof.h"
#include "../fuzz.h"

#define KEY                                                                    \
	"td/quorate+2685d239+"                                                 \
	"ATm0jzM/xinjZwYHycZGf/yN8LwJTmXUcXJnCo/ktJgH\n"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FREED struct buf row = {0};
	struct ca_record record;
	struct pki_note is;

	if (proof_check(span_of(data, size), span_str(KEY), &row, &record, &is,
		NULL) == E_OK &&
	    (is.signers != 1 || record.leaf >= is.head.tree_size))
		abort();
	return 0;
}
