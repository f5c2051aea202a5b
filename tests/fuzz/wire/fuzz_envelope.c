/* What an operator's tool posts: a front and a node that applies the entry must
 * read the same commands, over the same signed bytes. */
#include <stdlib.h>

#include "../../unit/wire/sample.h"
#include "../fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct span in = span_of(data, size);
	struct wire_memory *mem = NULL, *mem2 = NULL;
	static struct ca_entry en;
	struct ca_envelope env;
	FREED struct buf entry = {0}, told = {0}, heard = {0};
	enum code front, node;

	front = wire_envelope_decode(in, &env, &mem, NULL);
	MUST(wire_signed_entry(&entry, CA_ADMIN, 1, 2, in, &err));
	node = wire_entry_decode(buf_span(&entry), &en, &mem2, NULL);
	if (front != node)
		abort();
	if (front == E_OK) {
		tell_envelope(&told, &env);
		tell_envelope(&heard, &en.u.admin);
		if (!span_eq(buf_span(&told), buf_span(&heard)) ||
		    !span_eq(env.signed_bytes, en.u.admin.signed_bytes))
			abort();
	}
	wire_free(mem);
	wire_free(mem2);
	return 0;
}
