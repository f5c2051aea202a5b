#include "cli/mesh/doctor/discovery.h"

#include <string.h>

#include "cli/term/output.h"

static bool holds(const json_t *expression, const json_t *labels)
{
	const char *how = output_string(expression, "operator");
	const json_t *values = json_object_get(expression, "values");
	const json_t *value =
	    json_object_get(labels, output_string(expression, "key"));
	bool found = value != NULL && strstr(how, "Exist") != NULL;

	for (size_t i = 0; i < json_array_size(values); i++)
		found = found || json_equal(json_array_get(values, i), value);
	return found != (strstr(how, "Not") != NULL);
}

static bool matches(const json_t *selector, const json_t *labels)
{
	const json_t *expressions =
	    json_object_get(selector, "matchExpressions");
	json_t *wanted = json_object_get(selector, "matchLabels"), *value;
	const char *key;

	json_object_foreach(wanted, key, value)
	{
		if (!json_equal(value, json_object_get(labels, key)))
			return false;
	}
	for (size_t i = 0; i < json_array_size(expressions); i++)
		if (!holds(json_array_get(expressions, i), labels))
			return false;
	return true;
}

bool discovery_selects(const json_t *mesh_config, const json_t *labels)
{
	const json_t *all = json_object_get(mesh_config, "discoverySelectors");

	for (size_t i = 0; i < json_array_size(all); i++)
		if (matches(json_array_get(all, i), labels))
			return true;
	return json_array_size(all) == 0;
}
