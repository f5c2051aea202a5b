/* shape.h -- Finds the members of JSON that may have any shape.  Private to the
 * readers in this folder. */
#ifndef QUORATE_CLI_KUBE_SHAPE_H
#define QUORATE_CLI_KUBE_SHAPE_H

#include <string.h>

#include "base/text.h"
#include "cli/kube/pool.h"

static inline json_t *shape_at(const json_t *o, const char *const *path)
{
	json_t *value = json_object_get(o, *path);

	while (*++path != NULL)
		value = json_object_get(value, *path);
	return value;
}

static inline const char *shape_text(const json_t *value)
{
	return json_is_string(value) ? json_string_value(value) : "";
}

/* The value below a path of members.  If it is missing, or has another type,
 * these are NULL, "", false and 0. */
#define AT(o, ...) shape_at(o, (const char *const[]){__VA_ARGS__, NULL})
#define TEXT_AT(o, ...) shape_text(AT(o, __VA_ARGS__))
#define IS_AT(text, o, ...) (strcmp(TEXT_AT(o, __VA_ARGS__), text) == 0)
#define NUMBER_AT(o, ...) ((uint64_t)json_integer_value(AT(o, __VA_ARGS__)))

/* Takes the first word of a line, and the space after it. */
static inline struct span shape_word(struct span *line)
{
	size_t n = 0;
	struct span word;

	while (n < line->len && line->p[n] != ' ')
		n++;
	word = span_of(line->p, n);
	n += n < line->len;
	*line = span_of(line->p + n, line->len - n);
	return word;
}

/* A switch in a variable, which Istio reads with Go's strconv.ParseBool. */
static inline bool shape_is_on(const char *value, bool otherwise)
{
	struct span text = span_str(value);

	if (text_is(text, "true") || text_is(text, "t") || text_is(text, "1"))
		return true;
	if (text_is(text, "false") || text_is(text, "f") || text_is(text, "0"))
		return false;
	return otherwise;
}

#endif
