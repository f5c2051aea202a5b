/* YAML from a cluster: whatever is read can be written as JSON. */
#include <stdlib.h>

#include "cli/kube/yaml_json.h"
#include "../fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_t *value = yaml_json(span_of(data, size));

	if (value != NULL && json_dumpb(value, NULL, 0, JSON_ENCODE_ANY) == 0)
		abort();
	json_decref(value);
	return 0;
}
