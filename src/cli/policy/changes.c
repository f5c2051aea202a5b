/* The views are compared as JSON, so that a new field needs nothing here. */
#include "cli/policy/changes.h"

#include <string.h>

#include "cli/term/output.h"

void changes_duration(struct buf *out, long long s)
{
	if (s > 0 && s % 86400 == 0)
		buf_printf(out, " %lldd", s / 86400);
	else if (s > 0 && s % 3600 == 0)
		buf_printf(out, " %lldh", s / 3600);
	else if (s > 0 && s % 60 == 0)
		buf_printf(out, " %lldm", s / 60);
	else
		buf_printf(out, " %llds", s);
}

/* per_s: so many of it are a second; 0: it is no duration. */
static void add_value(struct buf *out, const json_t *v, int per_s)
{
	if (json_object_get(v, "via") != NULL) /* a client */
		buf_printf(out, " %s (%.8s)", output_string(v, "name"),
		    output_string(v, "sha256"));
	else if (json_is_object(v)) /* a token key */
		buf_printf(out, " %s:%s", output_string(v, "alg"),
		    output_string(v, "kid"));
	else if (json_is_boolean(v))
		buf_add_str(out, json_is_true(v) ? " yes" : " no");
	else if (per_s != 0)
		changes_duration(out, json_integer_value(v) / per_s);
	else if (json_is_integer(v))
		buf_printf(out, " %lld", (long long)json_integer_value(v));
	else
		buf_printf(out, " %s",
		    json_string_length(v) > 0 ? json_string_value(v)
					      : "(not set)");
}

static void add_values(struct buf *out, const json_t *v, int per_s)
{
	if (json_array_size(v) == 0)
		add_value(out, v, per_s);
	for (size_t i = 0; i < json_array_size(v); i++) {
		buf_add_str(out, i > 0 ? "," : "");
		add_value(out, json_array_get(v, i), per_s);
	}
}

bool changes_is_set(const json_t *v)
{
	return json_is_true(v) || json_integer_value(v) != 0 ||
	       json_string_length(v) + json_array_size(v) > 0;
}

/* Otherwise a change from 0 to 1 would read as a rise. */
static const char *note_of(const char *unit, const json_t *value)
{
	return unit != NULL && strcmp(unit, "_signatures") == 0 &&
		       json_integer_value(value) == 0
		   ? " (as admin signatures)"
		   : "";
}

/* These return false if memory is short. */
static bool add_field(json_t *lines, const char *of, const char *key,
    const json_t *was, const json_t *is)
{
	const char *unit = strrchr(key, '_');
	int per_s = unit == NULL               ? 0
		    : strcmp(unit, "_ms") == 0 ? 1000
					       : strcmp(unit, "_s") == 0;
	CLEANUP(buf_free) struct buf line = {0};

	buf_printf(&line, "%s: ", of);
	for (; *key != '\0' && (per_s == 0 || key != unit); key++)
		buf_add_u8(&line, (uint8_t)(*key == '_' ? ' ' : *key));
	if (was != NULL) {
		buf_add_str(&line, " from");
		add_values(&line, was, per_s);
		buf_add_str(&line, note_of(unit, was));
		buf_add_str(&line, " to");
	}
	add_values(&line, is, per_s);
	buf_add_str(&line, note_of(unit, is));
	return !line.failed &&
	       json_array_append_new(lines, json_span(buf_span(&line))) == 0;
}

static bool add_object(
    json_t *lines, const char *of, const json_t *was, json_t *is)
{
	const char *key;
	json_t *v;
	bool ok = (was != NULL && is != NULL) ||
		  json_array_append_new(
		      lines, json_sprintf("%s is %s", of,
				 was == NULL ? "new" : "removed")) == 0;

	json_object_foreach(is, key, v)
	{
		const json_t *had = json_object_get(was, key);

		if (strcmp(key, "name") != 0 && strcmp(key, "version") != 0 &&
		    (had == NULL ? changes_is_set(v) : !json_equal(had, v)))
			ok = ok && add_field(lines, of, key, had, v);
	}
	return ok;
}

/* ---- Object by object ---- */

/* {NAME: row}, without those that are removed. */
static json_t *by_name(json_t *view, const char *list)
{
	json_t *index = json_object(), *row;
	size_t i;

	json_array_foreach(json_object_get(view, list), i, row)
	{
		if (!json_is_true(json_object_get(row, "removed")) &&
		    json_object_set(index, output_string(row, "name"), row) !=
			0) {
			json_decref(index);
			return NULL;
		}
	}
	return index;
}

static json_t *indexed(const struct ca_view *v)
{
	json_auto_t *view = json_view(v);
	json_t *all = NULL;

	if (!json_failed(view))
		all = json_pack("{s:O, s:o, s:o}", "Policy",
		    json_object_get(view, "policy"), "Cluster",
		    by_name(view, "clusters"), "Profile",
		    by_name(view, "profiles"));
	return all;
}

enum code changes_open(struct changes *c, const struct ca_view *was,
    const struct ca_view *is, struct err *e)
{
	c->was = indexed(was);
	c->is = indexed(is);
	return c->was != NULL && c->is != NULL ? E_OK : err_nomem(e);
}

void changes_close(struct changes *c)
{
	json_decref(c->was);
	json_decref(c->is);
}

static bool add_named(
    json_t *lines, const struct changes *c, const char *kind, struct span name)
{
	char of[100];
	const char *key = of + strlen(kind) + 1;
	json_t *was, *is;

	snprintf(of, sizeof(of), "%s %.*s", kind, SPAN_ARG(name));
	was = json_object_get(json_object_get(c->was, kind), key);
	is = json_object_get(json_object_get(c->is, kind), key);
	return (was == NULL && is == NULL) || add_object(lines, of, was, is);
}

json_t *changes_of(const struct changes *c, const struct ca_admin *command)
{
	json_t *lines = json_array();
	bool ok = true;

	if (command->kind == CA_ADMIN_SET_POLICY)
		ok = add_object(lines, "Policy",
		    json_object_get(c->was, "Policy"),
		    json_object_get(c->is, "Policy"));
	else if (command->kind == CA_ADMIN_SET_CLUSTER)
		ok =
		    add_named(lines, c, "Cluster", command->u.set_cluster.name);
	else if (command->kind == CA_ADMIN_SET_PROFILE)
		ok =
		    add_named(lines, c, "Profile", command->u.set_profile.name);
	if (ok)
		return lines;
	json_decref(lines);
	return NULL;
}

/* Those that there were, and then the new ones. */
static bool add_kind(json_t *lines, const struct changes *c, const char *kind)
{
	json_t *was = json_object_get(c->was, kind), *row;
	const char *name;
	bool ok = true;

	json_object_foreach(was, name, row)
	{
		ok = ok && add_named(lines, c, kind, span_str(name));
	}
	json_object_foreach(json_object_get(c->is, kind), name, row)
	{
		if (json_object_get(was, name) == NULL)
			ok = ok && add_named(lines, c, kind, span_str(name));
	}
	return ok;
}

enum code changes_add(json_t *lines, const struct ca_view *was,
    const struct ca_view *is, struct err *e)
{
	struct changes c;
	enum code rc = changes_open(&c, was, is, e);

	if (rc == E_OK &&
	    !(add_object(lines, "Policy", json_object_get(c.was, "Policy"),
		  json_object_get(c.is, "Policy")) &&
		add_kind(lines, &c, "Cluster") &&
		add_kind(lines, &c, "Profile")))
		rc = err_nomem(e);
	changes_close(&c);
	return rc;
}

/* ---- Printing ---- */

/* The sentences are also JSON of `apply`, where the released words stay. */
static const struct field_words {
	const char *released;
	const char *shown; /* NULL: it is no setting, and changes by itself */
} field_words[] = {
    {": doors ", ": protocols "},
    {": keys by node ", ": token signing keys reported by its node "},
    {": keys node ", NULL},
};

static const struct field_words *words_for(const char *field)
{
	size_t n = sizeof(field_words) / sizeof(field_words[0]);

	for (size_t i = 0; field != NULL && i < n; i++)
		if (strncmp(field, field_words[i].released,
			strlen(field_words[i].released)) == 0)
			return &field_words[i];
	return NULL;
}

static bool is_shown(const char *line)
{
	const struct field_words *w = words_for(strchr(line, ':'));

	return w == NULL || w->shown != NULL;
}

bool changes_are_shown(const json_t *lines)
{
	for (size_t i = 0; i < json_array_size(lines); i++)
		if (is_shown(json_string_value(json_array_get(lines, i))))
			return true;
	return false;
}

static void print_line(FILE *f, const char *line)
{
	const char *colon = strchr(line, ':');
	const struct field_words *w = words_for(colon);

	if (!is_shown(line))
		return;
	if (w != NULL) {
		fprintf(f, "%.*s%s", (int)(colon - line), line, w->shown);
		line = colon + strlen(w->released);
	}
	output_text(f, line);
	fputs(".\n", f);
}

void changes_print_values(FILE *f, const json_t *lines)
{
	for (size_t i = 0; i < json_array_size(lines); i++) {
		const char *line = json_string_value(json_array_get(lines, i));

		if (strchr(line, ':') != NULL)
			print_line(f, line);
	}
}

void changes_print_made(FILE *f, const char *subject, const json_t *lines)
{
	fprintf(f, "%s is %s.\n", subject,
	    lines != NULL && json_array_size(lines) == 0
		? "already set like that"
		: "changed");
	changes_print_values(f, lines);
}

void changes_print(FILE *f, const json_t *lines)
{
	if (json_array_size(lines) == 0)
		fputs("Nothing changes.\n", f);
	for (size_t i = 0; i < json_array_size(lines); i++)
		print_line(f, json_string_value(json_array_get(lines, i)));
}
