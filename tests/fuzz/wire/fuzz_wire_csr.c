/* What anybody may send to the gRPC port, and what a server may answer. */
#include <stdlib.h>
#include <string.h>

#include "../../unit/wire/sample.h"
#include "../fuzz.h"

static void response(struct span in)
{
	struct wire_memory *mem;
	struct span *chain;
	FREED struct buf b = {0};
	size_t n;

	if (wire_csr_response_decode(in, &chain, &n, &mem, NULL) != E_OK)
		return;
	MUST(wire_csr_response_encode(&b, chain, n, &err));
	wire_free(mem);
}

static void subscription(struct span in)
{
	struct wire_sds_request r;
	struct wire_memory *mem;

	if (wire_sds_request_decode(in, &r, &mem, NULL) != E_OK)
		return;
	for (size_t i = 0; i < r.names_n; i++)
		if (r.names[i].len > 0 &&
		    memchr(r.names[i].p, '\0', r.names[i].len) != NULL)
			abort();
	wire_free(mem);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct wire_csr_request r, again;
	struct wire_memory *mem, *mem2;
	FREED struct buf told = {0}, bytes = {0}, heard = {0};

	response(span_of(data, size));
	subscription(span_of(data, size));
	if (wire_csr_request_decode(span_of(data, size), &r, &mem, NULL) !=
	    E_OK)
		return 0;
	tell_csr(&told, &r);
	MUST(wire_csr_request_encode(&bytes, &r, &err));
	MUST(wire_csr_request_decode(buf_span(&bytes), &again, &mem2, &err));
	tell_csr(&heard, &again);
	if (!span_eq(buf_span(&told), buf_span(&heard)))
		abort();
	wire_free(mem2);
	wire_free(mem);
	return 0;
}
