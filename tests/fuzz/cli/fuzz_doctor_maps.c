/* The ConfigMaps of a cluster as kubectl prints them, and their texts as roots,
 * CRLs and a server's certificate: none is current without the CA's. */
#include <stdlib.h>

#include "cli/kube/mesh_trust.h"
#include "cli/mesh/doctor/pem_compare.h"
#include "../fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct span text = span_of(data, size);

	json_decref(map_copies_parse(text));
	if (pem_compare_roots(text, SPAN_EMPTY) == PEM_CURRENT ||
	    pem_compare_crls(text, SPAN_EMPTY, 1800000000) == PEM_CURRENT ||
	    pem_compare_serving(text, SPAN_EMPTY, "a", 0) == PEM_CURRENT ||
	    pem_compare_crls(text, text, 1800000000) == PEM_FOREIGN)
		abort();
	return 0;
}
