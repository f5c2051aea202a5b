/* kubectl's refusal of a pod: only that of a quota lets a node be stopped. */
#include <string.h>

#include "cli/recovery/quota.h"
#include "../fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct err refusal = {0};

	if (size == 0 || size >= sizeof(refusal.text))
		return 0;
	memcpy(refusal.text, data, size);
	if (quota_needs_nodes_share(&refusal))
		HOLDS(strstr(refusal.text, "exceeded quota: ") != NULL);
	return 0;
}
