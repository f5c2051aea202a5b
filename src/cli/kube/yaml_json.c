/* Turns libyaml's events into JSON values. */
#include "cli/kube/yaml_json.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <yaml.h>

struct reading {
	yaml_parser_t parser;
	yaml_event_t event; /* the newest */
};

/* YAML_NO_EVENT after an error. */
static yaml_event_type_t next(struct reading *r)
{
	yaml_event_delete(&r->event);
	return yaml_parser_parse(&r->parser, &r->event) != 0 ? r->event.type
							     : YAML_NO_EVENT;
}

/* words: each between two spaces. */
static bool is_among(const char *text, const char *words)
{
	char word[8];

	return strchr(text, ' ') == NULL &&
	       snprintf(word, sizeof(word), " %s ", text) < (int)sizeof(word) &&
	       strstr(words, word) != NULL;
}

/* NULL: the text is not a number.  A file mode such as 0644 is octal. */
static json_t *number_of(const char *text)
{
	long long integer;
	double real;
	char *end;

	errno = 0;
	integer = strtoll(text, &end, 0);
	if (*end == '\0' && errno == 0)
		return json_integer(integer);
	if (text[strspn(text, "+-.0123456789eE")] != '\0')
		return NULL;
	real = strtod(text, &end);
	return *end == '\0' ? json_real(real) : NULL;
}

static json_t *scalar_of(const yaml_event_t *event)
{
	const char *text = (const char *)event->data.scalar.value;
	json_t *number;

	if (event->data.scalar.tag != NULL)
		return NULL;
	if (event->data.scalar.style != YAML_PLAIN_SCALAR_STYLE)
		return json_stringn(text, event->data.scalar.length);
	if (text[0] == '\0' || is_among(text, " ~ null Null NULL "))
		return json_null();
	if (is_among(text, " true True TRUE y Y yes Yes YES on On ON "))
		return json_true();
	if (is_among(text, " false False FALSE n N no No NO off Off OFF "))
		return json_false();
	number = number_of(text);
	return number != NULL ? number : json_string(text);
}

static json_t *value_of(struct reading *r, unsigned depth);

static bool add_pair(struct reading *r, json_t *object, unsigned depth)
{
	char *key = NULL;
	bool ok;

	if (r->event.type == YAML_SCALAR_EVENT)
		key = span_dup_str(span_of(
		    r->event.data.scalar.value, r->event.data.scalar.length));
	ok = key != NULL && strcmp(key, "<<") != 0 &&
	     next(r) != YAML_NO_EVENT &&
	     json_object_set_new(object, key, value_of(r, depth)) == 0;
	free(key);
	return ok;
}

/* The value that begins with the newest event. */
static json_t *value_of(struct reading *r, unsigned depth)
{
	bool mapping = r->event.type == YAML_MAPPING_START_EVENT, ok = true;
	yaml_event_type_t end =
	    mapping ? YAML_MAPPING_END_EVENT : YAML_SEQUENCE_END_EVENT;
	json_t *value;

	if (r->event.type == YAML_SCALAR_EVENT)
		return scalar_of(&r->event);
	if ((!mapping && r->event.type != YAML_SEQUENCE_START_EVENT) ||
	    depth == YAML_JSON_DEPTH_MAX)
		return NULL;
	value = mapping ? json_object() : json_array();
	while (ok && next(r) != end)
		ok = mapping ? add_pair(r, value, depth + 1)
			     : json_array_append_new(
				   value, value_of(r, depth + 1)) == 0;
	if (ok)
		return value;
	json_decref(value);
	return NULL;
}

static json_t *document_of(struct reading *r)
{
	json_t *value;
	bool ended;

	if (next(r) != YAML_STREAM_START_EVENT)
		return NULL;
	if (next(r) == YAML_STREAM_END_EVENT)
		return json_null();
	next(r);
	value = value_of(r, 0);
	ended = next(r) == YAML_DOCUMENT_END_EVENT;
	if (ended && next(r) == YAML_STREAM_END_EVENT)
		return value;
	json_decref(value);
	return NULL;
}

json_t *yaml_json(struct span text)
{
	struct reading r = {0};
	json_t *value;

	if (text.len == 0)
		return json_null();
	if (text.len > YAML_JSON_BYTES_MAX ||
	    yaml_parser_initialize(&r.parser) == 0)
		return NULL;
	yaml_parser_set_input_string(&r.parser, text.p, text.len);
	value = document_of(&r);
	yaml_event_delete(&r.event);
	yaml_parser_delete(&r.parser);
	return value;
}
