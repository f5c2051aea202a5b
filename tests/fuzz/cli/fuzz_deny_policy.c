/* Whatever a policy holds, one write takes a block and a lift there, and no
 * second one follows. */
#include <stdlib.h>

#include "../fuzz.h"
#include "deny/deny_policy.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct deny_place at = {"east", "istio-system", "deny"};
	json_t *have = json_loadb((const char *)data, size, 0, NULL);
	const struct deny_blocks b = {.trust_domain = span_str("td"),
	    .accepted = json_pack("{s:{s:b}, s:{s:b}}", "td/ns/a/sa/b", "a1",
		true, "td/ns/pay/sa/*", "b2", false)};
	struct deny_plan first, second;

	if (deny_plan_make(&first, &at, have, &b, NULL) != E_OK ||
	    deny_plan_make(&second, &at,
		first.policy != NULL ? first.policy : have, &b, NULL) != E_OK ||
	    second.policy != NULL || second.missing != second.left_out)
		abort();
	deny_plan_free(&first);
	deny_plan_free(&second);
	json_decref(b.accepted);
	json_decref(have);
	return 0;
}
