/* yes_no.h -- A yes or no that a node may not have given, such as one of an
 * earlier release.  It is a struct so that no code can test it as a bool: each
 * decision must name the answer that it needs. */
#ifndef QUORATE_CLI_ANSWERS_YES_NO_H
#define QUORATE_CLI_ANSWERS_YES_NO_H

#include <jansson.h>
#include <stdbool.h>

struct yes_no {
	bool yes, no; /* neither: it was not said */
};

/* Of a member that is true or false. */
static inline struct yes_no said_of(const json_t *o, const char *name)
{
	const json_t *value = json_object_get(o, name);

	return (struct yes_no){json_is_true(value), json_is_false(value)};
}

/* Of a member that has a value of that type, or is null. */
static inline struct yes_no said_has(
    const json_t *o, const char *name, json_type type)
{
	const json_t *value = json_object_get(o, name);

	return (struct yes_no){
	    value != NULL && json_typeof(value) == type, json_is_null(value)};
}

#endif
