/* served.c -- See served.h. */
#include "cli/session/served.h"

#include "json/json.h"

struct served served_ask(struct session *s)
{
	struct served all = {0};
	json_t *status, *m;
	size_t i;

	if (session_get(s, "/v1/status", &status, NULL) != E_OK ||
	    json_array_size(json_object_get(status, "members")) == 0)
		return (struct served){.istio = true, .ztunnels = true};
	json_array_foreach(json_object_get(status, "members"), i, m)
	{
		if (span_eq_str(json_text(m, "state"), "removed"))
			continue;
		all.istio |= !json_is_false(json_object_get(m, "istio")) &&
			     !json_is_true(json_object_get(m, "witness"));
		all.ztunnels |= json_is_true(json_object_get(m, "ambient"));
	}
	return all;
}
