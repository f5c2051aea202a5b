/* A log entry, as a follower gets it from its leader: what decodes is encoded
 * again, and says the same. */
#include <stdlib.h>

#include "../../unit/wire/sample.h"
#include "../fuzz.h"
#include "wire/schema.h"

/* A node that is gone may come without its keys: the encoder writes zeroes. */
static bool keyless(const struct ca_entry *en)
{
	for (size_t i = 0; en->kind == CA_ADMIN && i < en->u.admin.commands_n;
	     i++)
		if (en->u.admin.commands[i].kind == CA_ADMIN_SET_NODE &&
		    en->u.admin.commands[i].u.set_node.removed)
			return true;
	return en->kind == CA_GENESIS && en->u.genesis.node.removed;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct ca_entry en, again;
	struct wire_memory *mem, *mem2;
	FREED struct buf told = {0}, bytes = {0}, heard = {0};

	if (wire_entry_decode(span_of(data, size), &en, &mem, NULL) != E_OK)
		return 0;
	tell_entry(&told, &en);
	if (en.format == wire_entry_level(span_of(data, size)) &&
	    !keyless(&en)) {
		if (sample_encode(&bytes, &en, NULL) != E_OK ||
		    wire_entry_decode(buf_span(&bytes), &again, &mem2, NULL) !=
			E_OK)
			abort();
		/* A field that is written with its default value needs its
		 * level, and the encoder leaves it out. */
		if (again.format > en.format)
			abort();
		again.format = en.format;
		tell_entry(&heard, &again);
		if (!span_eq(buf_span(&told), buf_span(&heard)))
			abort();
		wire_free(mem2);
	}
	wire_free(mem);
	return 0;
}
