/* What a peer sends, after the seal: what decodes is encoded again, and says
 * the same. */
#include <stdlib.h>

#include "../../unit/wire/sample.h"
#include "../fuzz.h"

static void conf(struct span in)
{
	struct raft_conf_state c;
	struct wire_memory *mem;
	FREED struct buf b = {0};

	if (wire_conf_state_decode(in, &c, &mem, NULL) != E_OK)
		return;
	MUST(wire_conf_state_encode(&b, &c, &err));
	wire_free(mem);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct wire_memory *mem, *mem2;
	FREED struct buf told = {0}, bytes = {0}, heard = {0};
	static struct wire_mesh m, again;

	conf(span_of(data, size));
	if (wire_mesh_decode(span_of(data, size), &m, &mem, NULL) != E_OK)
		return 0;
	tell_mesh(&told, &m);
	MUST(wire_mesh_encode(&bytes, &m, &err));
	MUST(wire_mesh_decode(buf_span(&bytes), &again, &mem2, &err));
	tell_mesh(&heard, &again);
	if (!span_eq(buf_span(&told), buf_span(&heard)))
		abort();
	wire_free(mem2);
	wire_free(mem);
	return 0;
}
