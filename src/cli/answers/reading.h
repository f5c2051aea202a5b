/* reading.h -- How the parsers of this folder read a member of an object.  One
 * that is missing or has another type gives "", 0 or no rows.  Commands do not
 * include this. */
#ifndef QUORATE_CLI_ANSWERS_READING_H
#define QUORATE_CLI_ANSWERS_READING_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

static inline const char *text_of(const json_t *o, const char *name)
{
	const char *text = json_string_value(json_object_get(o, name));

	return text != NULL ? text : "";
}

static inline const char *text_at(const json_t *list, size_t i)
{
	const char *text = json_string_value(json_array_get(list, i));

	return text != NULL ? text : "";
}

static inline bool has_word(const json_t *o, const char *name, const char *word)
{
	return strcmp(text_of(o, name), word) == 0;
}

static inline uint64_t number_of(const json_t *o, const char *name)
{
	json_int_t n = json_integer_value(json_object_get(o, name));

	return n > 0 ? (uint64_t)n : 0;
}

/* NULL unless the member has that type. */
static inline json_t *value_of(
    const json_t *o, const char *name, json_type type)
{
	json_t *value = json_object_get(o, name);

	return value != NULL && json_typeof(value) == type ? value : NULL;
}

/* NULL: out of memory. */
static inline void *read_rows(const json_t *o, const char *name, size_t size,
    void (*read)(void *out, const json_t *row), size_t *n)
{
	const json_t *list = json_object_get(o, name);
	char *rows = calloc(json_array_size(list) + 1, size);

	*n = rows != NULL ? json_array_size(list) : 0;
	for (size_t i = 0; i < *n; i++)
		read(rows + i * size, json_array_get(list, i));
	return rows;
}

#endif
