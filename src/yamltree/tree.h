/* tree.h -- Reads a YAML document into a tree, for node.yaml, `quorate apply`,
 * kubeconfigs and YAML inside Kubernetes objects.
 *
 * Aliases and merge keys are resolved, so callers see neither.  Scalars stay
 * text: only the caller knows whether `no` is a boolean or a country.  Time and
 * memory are linear in the text and in YAML_TREE_NODES_MAX.  Reentrant. */
#ifndef QUORATE_YAMLTREE_TREE_H
#define QUORATE_YAMLTREE_TREE_H

#include "base/buf.h"

#define YAML_TREE_DEPTH_MAX 40
#define YAML_TREE_ANCHORS_MAX 1024
#define YAML_TREE_NODES_MAX 250000 /* with every alias written out */

enum yaml_kind {
	YAML_NOTHING, /* null, ~, or no value at all */
	YAML_TEXT,
	YAML_LIST,
	YAML_MAP
};

struct yaml_pair {
	const char *key;
	size_t line;
	const struct yaml_value *value;
};

struct yaml_value {
	enum yaml_kind kind;
	size_t line; /* from 1 */
	/* YAML_TEXT and YAML_NOTHING; UTF-8 without a NUL. */
	const char *text;
	const char *trimmed; /* without the white space at both ends */
	bool is_plain;       /* it may stand for a number or a boolean */
	/* A list's items have no key.  A map's keys are distinct.
	 */
	const struct yaml_pair *items;
	size_t n;
	size_t nodes, depth; /* of this value, with aliases written out */
};

struct yaml_tree {
	const struct yaml_value *top; /* NULL: no document has anything */
	size_t line;                  /* of the error */
	struct buf blocks;            /* pointers to all that is allocated */
};

/* The text is UTF-8 or UTF-16.  Empty documents are skipped.
 * Errors: E_INVAL for invalid YAML, a second document, a duplicate key, a tag
 * other than YAML's own, or a limit.  yaml_tree_free follows either way. */
enum code yaml_tree_read(
    struct yaml_tree *t, struct span text, struct err *e) MUST_CHECK;
void yaml_tree_free(struct yaml_tree *t);
/* Adds to an error about the text where its first no-break space outside a
 * comment is.  Text that was copied from a web page can have them. */
void yaml_hint_spaces(struct span text, struct err *e);

/* NULL if that is no map, or has no such key. */
const struct yaml_value *yaml_get(
    const struct yaml_value *map, const char *key);

#endif
