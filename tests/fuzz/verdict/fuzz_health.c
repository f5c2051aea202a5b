/* Any status gets a whole verdict, which is healthy only with a quorum and
 * without alarms. */
#include <string.h>

#include "../fuzz.h"
#include "verdict/health.h"
#include "verdict/renewals.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_t *status = json_loadb((const char *)data, size, 0, NULL);
	json_t *health = health_of(status);
	json_auto_t *refusals = refusals_of(status);
	CLEANUP(renewals_freep)
	struct renewals *renewals = renewals_new(refusals);
	const char *state = json_string_value(json_object_get(health, "state"));

	HOLDS(state != NULL && json_object_size(health) == 8);
	HOLDS(strcmp(state, "healthy") != 0 ||
	      (json_is_true(json_object_get(status, "quorum")) &&
		  json_array_size(json_object_get(status, "alarms")) == 0));
	HOLDS(renewals != NULL);
	json_decref(health);
	json_decref(status);
	return 0;
}
