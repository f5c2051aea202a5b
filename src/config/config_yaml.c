/* config_yaml.c -- node.yaml, against the rows of config.def. */
#include "config/config_internal.h"

#include <assert.h>
#include <string.h>

#include "base/fs.h"
#include "yamltree/tree.h"

#define FILE_MAX (64 * 1024)

struct reading {
	struct config *c;
	struct yaml_tree tree;
};

/* ---- Values ---- */

static enum code wrong_kind(
    const char *is, const struct config_key *k, struct err *e)
{
	char name[64], want[128];

	return err_set(e, E_INVAL, "%s %s, expected %s",
	    config_full_name(k, name), is, config_expect(k, want));
}

static enum code take_text(struct reading *r, const struct config_key *k,
    const struct yaml_value *v, struct err *e)
{
	size_t len = strlen(v->text);

	r->tree.line = v->line;
	/* A block scalar ends with a newline. */
	return config_set_value(r->c, k,
	    len > 0 && v->text[len - 1] == '\n' ? v->trimmed : v->text, e);
}

static enum code read_list(struct reading *r, const struct config_key *k,
    const struct yaml_value *list, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < list->n; i++) {
		r->tree.line = list->items[i].line;
		rc = list->items[i].value->kind == YAML_TEXT
			 ? take_text(r, k, list->items[i].value, e)
			 : wrong_kind(
			       "has a list item that is not a string", k, e);
	}
	return rc;
}

/* Null leaves the default.  A text without any value is the empty text. */
static enum code read_value(struct reading *r, const struct config_key *k,
    const struct yaml_value *v, struct err *e)
{
	if (v->kind == YAML_NOTHING &&
	    (k->kind != KIND_TEXT || v->text[0] != '\0'))
		return E_OK;
	if (v->kind == YAML_MAP)
		return wrong_kind("has nested keys", k, e);
	if (v->kind == YAML_LIST)
		return k->kind == KIND_LIST ? read_list(r, k, v, e)
					    : wrong_kind("is a list", k, e);
	return k->kind == KIND_LIST ? wrong_kind("is not a list", k, e)
				    : take_text(r, k, v, e);
}

/* ---- Keys ---- */

/* The row that a word names in this section, or at the top ("") the first row
 * of the section of that name; NULL: none. */
static const struct config_key *find(const char *section, const char *word)
{
	for (size_t i = 0; i < CONFIG_KEYS; i++) {
		const struct config_key *k = &config_keys[i];

		if (strcmp(k->section, section) == 0
			? strcmp(k->key, word) == 0
			: section[0] == '\0' && strcmp(k->section, word) == 0)
			return k;
	}
	return NULL;
}

/* Of a section, or of the top.  Sections have none of their own. */
static enum code read_keys(struct reading *r, const char *section,
    const struct yaml_value *map, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < map->n; i++) {
		const struct yaml_pair *p = &map->items[i];
		const struct config_key *k = find(section, p->key);

		r->tree.line = p->line;
		if (k == NULL)
			rc = err_set(e, E_INVAL,
			    "unknown key \"%s%s%s\"; `quorated --help` "
			    "lists "
			    "the keys",
			    section, section[0] != '\0' ? "." : "", p->key);
		else if (strcmp(k->section, section) == 0)
			rc = read_value(r, k, p->value, e);
		else if (p->value->kind == YAML_MAP)
			rc = read_keys(r, k->section, p->value, e);
		else if (p->value->kind != YAML_NOTHING)
			rc = err_set(e, E_INVAL,
			    "%s must have nested keys, such as %s", k->section,
			    k->key);
	}
	return rc;
}

/* ---- Files ---- */

static enum code read_text(
    struct config *c, struct span text, const char *name, struct err *e)
{
	struct reading r = {.c = c};
	enum code rc = yaml_tree_read(&r.tree, text, e);
	const struct yaml_value *top = r.tree.top;

	if (top != NULL) {
		r.tree.line = top->line;
		rc = top->kind == YAML_MAP
			 ? read_keys(&r, "", top, e)
			 : err_set(e, E_INVAL,
			       "expected keys and their values; `quorated "
			       "--help` lists the keys");
	}
	if (rc != E_OK)
		rc = err_wrap(e, rc, "%s:%zu", name, r.tree.line);
	yaml_tree_free(&r.tree);
	return rc;
}

enum code config_read(
    struct config *c, struct span text, const char *name, struct err *e)
{
	enum code rc = config_init(c, e);

	if (rc == E_OK && (rc = read_text(c, text, name, e)) != E_OK)
		config_free(c);
	return rc;
}

static enum code check(struct config *c, const char *name, struct err *e)
{
	enum code rc = config_check(c, e);

	if (rc == E_OK)
		return E_OK;
	config_free(c);
	return err_wrap(e, rc, "%s", name);
}

enum code config_parse(
    struct config *c, struct span text, const char *name, struct err *e)
{
	enum code rc = config_read(c, text, name, e);

	return rc == E_OK ? check(c, name, e) : rc;
}

enum code config_read_file(struct config *c, const char *path, struct err *e)
{
	struct buf text;
	enum code rc;

	buf_init(&text);
	*c = (struct config){0};
	rc = fs_read(path, FILE_MAX, &text, e);
	if (rc == E_OK)
		rc = config_read(c, buf_span(&text), path, e);
	buf_free(&text);
	return rc;
}

enum code config_load(struct config *c, const char *path, struct err *e)
{
	enum code rc = config_read_file(c, path, e);

	return rc == E_OK ? check(c, path, e) : rc;
}

enum log_format config_log_format(const char *path)
{
	const struct config_key *k = find("log", "format");
	const struct yaml_value *v = NULL;
	struct config c = {.log_format = LOG_TEXT};
	struct reading r = {.c = &c};
	struct buf text = {0};
	struct err e = {0};

	assert(k != NULL);
	if (fs_read(path, FILE_MAX, &text, &e) == E_OK &&
	    yaml_tree_read(&r.tree, buf_span(&text), &e) == E_OK)
		v = yaml_get(yaml_get(r.tree.top, k->section), k->key);
	if (v != NULL)
		(void)read_value(&r, k, v, &e); /* config_load reports it */
	yaml_tree_free(&r.tree);
	buf_free(&text);
	return c.log_format;
}
