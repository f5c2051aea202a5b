/* Trust entries as a node hands them to its signer, or a server to an
 * operator's command, who trust none of it: each behind a u16 length.  What is
 * refused leaves their view as it was. */
#include <stdlib.h>
#include <string.h>

#include "../fuzz.h"
#include "pki/pki.h"

static uint64_t longest; /* run of entries that all held */

static uint64_t trusted(struct ca_replay *r)
{
	const struct ca_view *v;

	return ca_replay_view(r, &v, NULL) == E_OK ? v->trust_index : 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct ca_replay *replay;
	struct reader r;

	MUST(ca_replay_open(&replay, pki_ca_crypto(), &err));
	reader_init(&r, span_of(data, size));
	for (uint64_t i = 1; i <= 20 && r.left > 2; i++) {
		size_t len = read_u16be(&r);
		struct ca_trust_entry t = {
		    i, i, read_span(&r, len < r.left ? len : r.left)};
		uint64_t before = trusted(replay);

		if (ca_replay_take(replay, &t, NULL) != E_OK &&
		    trusted(replay) != before)
			abort();
	}
	if (trusted(replay) > longest)
		longest = trusted(replay);
	ca_replay_close(replay);
	return 0;
}

int fuzz_end(void)
{
	return longest < 6; /* what tests/fuzz/seeds.c makes */
}
