/* fields.c -- An unknown key is an error, with the key that was meant. */
#include "cli/domain/fields.h"

#include <string.h>

#include "base/values.h"
#include "cli/term/near.h"

static bool is_line(const struct yaml_value *v)
{
	return v->kind == YAML_TEXT &&
	       !value_has_control(span_str(v->trimmed)) &&
	       strpbrk(v->trimmed, "\r\n") == NULL;
}

static bool is_list(const struct yaml_value *v)
{
	for (size_t i = 0; v->kind == YAML_LIST && i < v->n; i++)
		if (!is_line(v->items[i].value))
			return false;
	return v->kind == YAML_LIST;
}

/* What was expected instead, or NULL. */
static const char *take(const struct field *f, const struct yaml_value *v)
{
	if (f->flag != NULL)
		return is_line(v) && boolean_read(span_str(v->text), f->flag)
			   ? NULL
			   : "yes or no";
	if (v->kind == YAML_NOTHING)
		return NULL;
	if (f->text != NULL) {
		if (!is_line(v))
			return "one line of text";
		*f->text = v->trimmed[0] != '\0' ? v->trimmed : NULL;
	} else if (f->list != NULL) {
		if (!is_list(v))
			return "a list, such as [A, B]";
		*f->list = v;
	} else if (f->map != NULL) {
		if (v->kind != YAML_MAP)
			return "KEY: VALUE lines, or {}";
		*f->map = v;
	}
	return NULL;
}

static enum code read_pair(
    const struct yaml_pair *p, const struct field *fields, struct err *e)
{
	struct near near = {.word = p->key};
	char hint[NEAR_SIZE];

	for (const struct field *f = fields; f->key != NULL; f++) {
		const char *expected;

		near_try(&near, f->key);
		if (strcmp(f->key, p->key) != 0)
			continue;
		expected = take(f, p->value);
		return expected == NULL ? E_OK
					: err_set(e, E_INVAL, "%s: expected %s",
					      f->key, expected);
	}
	return err_set(
	    e, E_INVAL, "unknown key %s%s", p->key, near_hint(&near, hint));
}

enum code fields_take(const struct yaml_value *v, const struct field *fields,
    size_t *line, struct err *e)
{
	size_t before = *line;

	if (v == NULL || v->kind == YAML_NOTHING)
		return E_OK;
	if (v->kind != YAML_MAP)
		return err_set(e, E_INVAL, "expected KEY: VALUE lines, or {}");
	for (size_t i = 0; i < v->n; i++) {
		*line = v->items[i].line;
		if (read_pair(&v->items[i], fields, e) != E_OK)
			return E_INVAL;
	}
	*line = before;
	return E_OK;
}
