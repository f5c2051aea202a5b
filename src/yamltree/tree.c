/* tree.c -- Builds the tree from libyaml's events.  libyaml's own loader has no
 * limits, and takes quadratic time for nesting and anchors. */
#include "yamltree/tree.h"

#include <stdlib.h>
#include <string.h>

#include <yaml.h>

#include "base/text_file.h"

#define STANDARD_TAG "tag:yaml.org,2002:"
#define MERGE_KEY "<<"

struct reading {
	struct yaml_tree *t;
	struct span text;
	yaml_parser_t parser;
	yaml_event_t event; /* the newest */
	struct yaml_pair anchors[YAML_TREE_ANCHORS_MAX];
	size_t anchors_n;
	size_t nodes; /* so far, with aliases written out */
};

/* ---- Memory ---- */

/* A copy with a NUL after it, which the tree owns. */
static void *keep(struct yaml_tree *t, const void *p, size_t len)
{
	void *copy = calloc(1, len + 1);

	if (copy == NULL || !buf_add(&t->blocks, &copy, sizeof(copy))) {
		free(copy);
		return NULL;
	}
	return len > 0 ? memcpy(copy, p, len) : copy;
}

void yaml_tree_free(struct yaml_tree *t)
{
	for (size_t at = 0; at < t->blocks.len; at += sizeof(void *)) {
		void *block;

		memcpy((void *)&block, t->blocks.p + at, sizeof(block));
		free(block);
	}
	buf_free(&t->blocks);
	t->top = NULL;
}

/* ---- Events ---- */

static const char *advice(const struct reading *r)
{
	const yaml_parser_t *p = &r->parser;

	if (p->context != NULL && strstr(p->context, "an alias") != NULL)
		return "; quote a value that begins with *";
	if (strstr(p->problem, "cannot start any token") != NULL)
		return "; indent with spaces, and quote a value that begins "
		       "with @, % or `";
	return "";
}

/* Text that is not UTF-8 has an offset, all else a line. */
static enum code not_yaml(struct reading *r, struct err *e)
{
	const yaml_parser_t *p = &r->parser;

	if (p->error == YAML_MEMORY_ERROR)
		return err_nomem(e);
	r->t->line = p->problem_mark.line + 1;
	if (p->error == YAML_READER_ERROR)
		for (size_t i = 0; i < p->problem_offset && i < r->text.len;
		     i++)
			r->t->line += r->text.p[i] == '\n';
	return err_set(
	    e, E_INVAL, "this is not YAML: %s%s", p->problem, advice(r));
}

static enum code next(struct reading *r, struct err *e)
{
	yaml_event_delete(&r->event);
	if (yaml_parser_parse(&r->parser, &r->event) == 0)
		return not_yaml(r, e);
	r->t->line = r->event.start_mark.line + 1;
	return E_OK;
}

static bool is_tag(const yaml_char_t *tag, const char *name)
{
	size_t len = strlen(STANDARD_TAG);

	return tag != NULL &&
	       strncmp((const char *)tag, STANDARD_TAG, len) == 0 &&
	       strcmp((const char *)tag + len, name) == 0;
}

static enum code check_tag(const yaml_char_t *tag, struct err *e)
{
	static const char *const known[] = {
	    "str", "int", "float", "bool", "null", "seq", "map", "merge"};
	bool ok = tag == NULL;

	for (size_t i = 0; i < sizeof(known) / sizeof(*known); i++)
		ok = ok || is_tag(tag, known[i]);
	return ok ? E_OK
		  : err_set(e, E_INVAL,
			"the tag %s is not supported; remove it, or quote a "
			"value that begins with !",
			(const char *)tag);
}

/* ---- Limits and anchors ---- */

static enum code count(
    struct reading *r, size_t nodes, size_t depth, struct err *e)
{
	r->nodes += nodes;
	if (depth > YAML_TREE_DEPTH_MAX)
		return err_set(e, E_INVAL,
		    "lists and maps have more than %d levels of nesting",
		    YAML_TREE_DEPTH_MAX);
	return r->nodes <= YAML_TREE_NODES_MAX
		   ? E_OK
		   : err_set(e, E_INVAL,
			 "the document has more than %d keys and values, "
			 "with its aliases written out",
			 YAML_TREE_NODES_MAX);
}

/* The anchor gets its value once that is complete, so there are no cycles. */
static enum code open_anchor(struct reading *r, const yaml_char_t *name,
    struct yaml_pair **out, struct err *e)
{
	*out = NULL;
	if (name == NULL)
		return E_OK;
	if (r->anchors_n == YAML_TREE_ANCHORS_MAX)
		return err_set(e, E_INVAL,
		    "the document has more than %d anchors",
		    YAML_TREE_ANCHORS_MAX);
	*out = &r->anchors[r->anchors_n++];
	(*out)->key = keep(r->t, name, strlen((const char *)name));
	return (*out)->key != NULL ? E_OK : err_nomem(e);
}

static enum code read_alias(struct reading *r, size_t depth,
    const struct yaml_value **out, struct err *e)
{
	const char *name = (const char *)r->event.data.alias.anchor;
	size_t i = r->anchors_n;

	while (i > 0 && strcmp(r->anchors[i - 1].key, name) != 0)
		i--;
	if (i == 0 || r->anchors[i - 1].value == NULL)
		return err_set(e, E_INVAL,
		    "the alias *%s has no complete anchor before it; quote "
		    "a value that begins with *",
		    name);
	*out = r->anchors[i - 1].value;
	return count(r, (*out)->nodes, depth + (*out)->depth, e);
}

/* ---- Scalars ---- */

static bool is_null(const char *text)
{
	return text[0] == '\0' || strcmp(text, "~") == 0 ||
	       strcmp(text, "null") == 0 || strcmp(text, "Null") == 0 ||
	       strcmp(text, "NULL") == 0;
}

static enum code read_scalar(
    struct reading *r, struct yaml_value *v, struct err *e)
{
	const yaml_char_t *tag = r->event.data.scalar.tag;
	struct span text =
	    span_of(r->event.data.scalar.value, r->event.data.scalar.length);
	struct span trimmed = text_trim(text);

	if (memchr(text.p, '\0', text.len) != NULL)
		return err_set(
		    e, E_INVAL, "a string contains a NUL byte; remove it");
	v->text = keep(r->t, text.p, text.len);
	v->trimmed = trimmed.len == text.len
			 ? v->text
			 : keep(r->t, trimmed.p, trimmed.len);
	if (v->text == NULL || v->trimmed == NULL)
		return err_nomem(e);
	v->is_plain =
	    tag != NULL ? !is_tag(tag, "str")
			: r->event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
	v->kind = v->is_plain && is_null(v->text) ? YAML_NOTHING : YAML_TEXT;
	return E_OK;
}

/* ---- Maps ---- */

static int by_key_and_place(const void *a, const void *b)
{
	const struct yaml_pair *p = *(const struct yaml_pair *const *)a;
	const struct yaml_pair *q = *(const struct yaml_pair *const *)b;
	int order = strcmp(p->key, q->key);

	return order != 0 ? order : (p > q) - (p < q);
}

/* Keeps the first pair of each key.  The first `own` are not from a merge, and
 * must differ. */
static enum code keep_distinct(struct reading *r, struct yaml_pair *pairs,
    size_t *n, size_t own, struct err *e)
{
	struct yaml_pair **sorted = (void *)calloc(*n + 1, sizeof(void *));
	enum code rc = E_OK;
	size_t kept = 0;

	if (sorted == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < *n; i++)
		sorted[i] = &pairs[i];
	qsort((void *)sorted, *n, sizeof(void *), by_key_and_place);
	for (size_t i = 1; i < *n && rc == E_OK; i++) {
		if (strcmp(sorted[i]->key, sorted[i - 1]->key) != 0)
			continue;
		sorted[i]->value = NULL;
		if (sorted[i] < pairs + own) {
			r->t->line = sorted[i]->line;
			rc = err_set(e, E_INVAL,
			    "duplicate key %s, which line %zu has too; keep "
			    "one",
			    sorted[i]->key, sorted[i - 1]->line);
		}
	}
	free((void *)sorted);
	for (size_t i = 0; i < *n; i++)
		if (pairs[i].value != NULL)
			pairs[kept++] = pairs[i];
	*n = kept;
	return rc;
}

/* The value of a merge key is a map, or a list of maps. */
static enum code add_merged(
    struct buf *merged, const struct yaml_value *v, struct err *e)
{
	bool is_list = v->kind == YAML_LIST;

	for (size_t i = 0; i < (is_list ? v->n : 1); i++) {
		const struct yaml_value *map = is_list ? v->items[i].value : v;

		if (map->kind != YAML_MAP)
			return err_set(e, E_INVAL,
			    MERGE_KEY " needs a map or a list of maps");
		buf_add(merged, map->items, map->n * sizeof(*map->items));
	}
	return buf_check(merged, e);
}

/* ---- Values ---- */

static enum code read_value(struct reading *r, size_t depth,
    const struct yaml_value **out, struct err *e);

/* NOLINTNEXTLINE(misc-no-recursion): YAML_TREE_DEPTH_MAX bounds it */
static enum code read_item(struct reading *r, struct yaml_value *of,
    size_t depth, struct buf *own, struct buf *merged, struct err *e)
{
	struct yaml_pair p = {.line = r->t->line};
	const struct yaml_value *key = NULL;
	enum code rc;

	if (of->kind == YAML_MAP) {
		if ((rc = read_value(r, depth, &key, e)) != E_OK)
			return rc;
		if (key->text == NULL)
			return err_set(e, E_INVAL, "a key must be a word");
		p.key = key->text;
		if ((rc = next(r, e)) != E_OK)
			return rc;
	}
	if ((rc = read_value(r, depth, &p.value, e)) != E_OK)
		return rc;
	if (p.value->depth >= of->depth)
		of->depth = p.value->depth + 1;
	if (key != NULL && key->is_plain && strcmp(p.key, MERGE_KEY) == 0)
		return add_merged(merged, p.value, e);
	return buf_add(own, &p, sizeof(p)) ? E_OK : err_nomem(e);
}

/* NOLINTNEXTLINE(misc-no-recursion): YAML_TREE_DEPTH_MAX bounds it */
static enum code read_items(
    struct reading *r, struct yaml_value *v, size_t depth, struct err *e)
{
	struct buf own = {0}, merged = {0};
	struct yaml_pair *items = NULL;
	size_t own_n;
	enum code rc;

	v->depth = 1;
	while ((rc = next(r, e)) == E_OK &&
	       r->event.type != YAML_MAPPING_END_EVENT &&
	       r->event.type != YAML_SEQUENCE_END_EVENT &&
	       (rc = read_item(r, v, depth, &own, &merged, e)) == E_OK)
		;
	own_n = own.len / sizeof(*items);
	if (rc == E_OK && (!buf_add_span(&own, buf_span(&merged)) ||
			      (items = keep(r->t, own.p, own.len)) == NULL))
		rc = err_nomem(e);
	v->items = items;
	v->n = own.len / sizeof(*items);
	if (rc == E_OK && items != NULL && v->kind == YAML_MAP)
		rc = keep_distinct(r, items, &v->n, own_n, e);
	buf_free(&own);
	buf_free(&merged);
	return rc;
}

/* The value that begins with the newest event, inside `depth` others. */
/* NOLINTNEXTLINE(misc-no-recursion): YAML_TREE_DEPTH_MAX bounds it */
static enum code read_value(struct reading *r, size_t depth,
    const struct yaml_value **out, struct err *e)
{
	static const struct yaml_value nothing;
	const yaml_event_t *ev = &r->event;
	bool is_scalar = ev->type == YAML_SCALAR_EVENT;
	bool is_map = ev->type == YAML_MAPPING_START_EVENT;
	const yaml_char_t *name, *tag;
	size_t before = r->nodes;
	struct yaml_pair *anchor;
	struct yaml_value *v;
	enum code rc;

	*out = &nothing;
	if (ev->type == YAML_ALIAS_EVENT)
		return read_alias(r, depth, out, e);
	name = is_scalar ? ev->data.scalar.anchor
	       : is_map  ? ev->data.mapping_start.anchor
			 : ev->data.sequence_start.anchor;
	tag = is_scalar ? ev->data.scalar.tag
	      : is_map  ? ev->data.mapping_start.tag
			: ev->data.sequence_start.tag;
	v = keep(r->t,
	    &(struct yaml_value){
		.kind = is_map ? YAML_MAP : YAML_LIST, .line = r->t->line},
	    sizeof(*v));
	if (v == NULL)
		return err_nomem(e);
	*out = v;
	if ((rc = check_tag(tag, e)) != E_OK ||
	    (rc = count(r, 1, depth + !is_scalar, e)) != E_OK ||
	    (rc = open_anchor(r, name, &anchor, e)) != E_OK)
		return rc;
	rc = is_scalar ? read_scalar(r, v, e) : read_items(r, v, depth + 1, e);
	/* A long text counts as many values: callers copy or compare it for
	 * each alias. */
	if (rc == E_OK && is_scalar)
		rc = count(r, strlen(v->text) / 64, depth, e);
	v->nodes = r->nodes - before;
	if (anchor != NULL)
		anchor->value = v;
	return rc;
}

static enum code read_stream(struct reading *r, struct err *e)
{
	enum code rc;

	while ((rc = next(r, e)) == E_OK &&
	       r->event.type != YAML_STREAM_END_EVENT) {
		size_t line = r->t->line;
		const struct yaml_value *v;

		if (r->event.type != YAML_DOCUMENT_START_EVENT)
			continue;
		if ((rc = next(r, e)) != E_OK ||
		    (rc = read_value(r, 0, &v, e)) != E_OK)
			return rc;
		if (v->kind == YAML_NOTHING)
			continue;
		r->t->line = line;
		if (r->t->top != NULL)
			return err_set(e, E_INVAL,
			    "the file has more than one YAML document; merge "
			    "them");
		r->t->top = v;
	}
	return rc;
}

enum code yaml_tree_read(struct yaml_tree *t, struct span text, struct err *e)
{
	struct reading *r;
	enum code rc;

	*t = (struct yaml_tree){.line = 1};
	if (text.len == 0)
		return E_OK;
	r = calloc(1, sizeof(*r));
	if (r == NULL || yaml_parser_initialize(&r->parser) == 0) {
		free(r);
		return err_nomem(e);
	}
	r->t = t;
	r->text = text;
	yaml_parser_set_input_string(&r->parser, text.p, text.len);
	if ((rc = read_stream(r, e)) != E_OK)
		t->top = NULL;
	yaml_event_delete(&r->event);
	yaml_parser_delete(&r->parser);
	free(r);
	return rc;
}

void yaml_hint_spaces(struct span text, struct err *e)
{
	struct span line;

	for (size_t n = 1; span_line(&text, &line); n++) {
		const uint8_t *at = memmem(line.p, line.len, "\xc2\xa0", 2);

		if (at != NULL &&
		    memchr(line.p, '#', (size_t)(at - line.p)) == NULL) {
			err_append(e, 0,
			    "; line %zu has a no-break space (U+00A0), which "
			    "YAML does not read as a space",
			    n);
			return;
		}
	}
}

const struct yaml_value *yaml_get(const struct yaml_value *map, const char *key)
{
	for (size_t i = 0; map != NULL && map->kind == YAML_MAP && i < map->n;
	     i++)
		if (strcmp(map->items[i].key, key) == 0)
			return map->items[i].value;
	return NULL;
}
