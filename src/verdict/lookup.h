/* lookup.h -- Reads a member of a JSON object, which may be NULL.  One that is
 * missing, or has another type, reads as "", false or 0. */
#ifndef QUORATE_VERDICT_LOOKUP_H
#define QUORATE_VERDICT_LOOKUP_H

#include <jansson.h>
#include <stdbool.h>
#include <string.h>

static inline const char *text(const json_t *o, const char *name)
{
	const char *s = json_string_value(json_object_get(o, name));

	return s != NULL ? s : "";
}

static inline bool has(const json_t *o, const char *name, const char *value)
{
	return strcmp(text(o, name), value) == 0;
}

static inline bool says(const json_t *o, const char *name)
{
	return json_is_true(json_object_get(o, name));
}

static inline json_int_t number(const json_t *o, const char *name)
{
	return json_integer_value(json_object_get(o, name));
}

#endif
