#include "cli/answers/node_answer.h"

#include <stdlib.h>
#include <string.h>

static bool read_count(const json_t *value, uint64_t *out)
{
	*out = (uint64_t)json_integer_value(value);
	return json_is_integer(value) && json_integer_value(value) >= 0;
}

static bool read_flag(const json_t *o, const char *key, bool *out)
{
	*out = json_is_true(json_object_get(o, key));
	return json_is_boolean(json_object_get(o, key));
}

/* JSON's null becomes the empty text. */
static bool read_text(const json_t *o, const char *key, const char **out)
{
	const json_t *value = json_object_get(o, key);

	*out = json_is_string(value) ? json_string_value(value) : "";
	return json_is_string(value) || json_is_null(value);
}

static bool read_name(const json_t *o, const char *key, const char **out)
{
	return read_text(o, key, out) && **out != '\0';
}

/* ---- Issuers ---- */

/* A word of a later release assures nothing. */
static bool read_statement(struct issuer_answer *is, const json_t *o)
{
	const char *word;

	if (!read_name(o, "listing", &word))
		return false;
	is->listing = LISTING_COMPLETE;
	while (is->listing != LISTING_UNAWARE &&
	       strcmp(word, listing_word(is->listing)) != 0)
		is->listing--;
	is->final = json_is_true(json_object_get(o, "final"));
	return read_flag(o, "soon", &is->soon) && read_text(o, "why", &is->why);
}

static bool read_issuer(struct issuer_answer *is, const struct node_answer *a,
    const json_t *row, struct answer_hints hints)
{
	const json_t *node = json_object_get(row, "node");
	const json_t *statement = json_object_get(row, "statement");

	is->suspended = json_is_true(json_object_get(row, "suspended"));
	return read_name(row, "issuer", &is->key_id) &&
	       read_name(row, "name", &is->name) &&
	       (json_is_null(node) || read_count(node, &is->node)) &&
	       read_count(json_object_get(row, "number"), &is->number) &&
	       read_name(row, "sha256", &is->sha256) &&
	       read_flag(row, "logged", &is->logged) &&
	       read_count(json_object_get(row, "unlisted"), &is->unlisted) &&
	       (statement != NULL
		       ? read_count(json_object_get(row, "logged_number"),
			     &is->logged_number) &&
			     read_statement(is, statement)
		       : node_answer_infer(is, a, row, hints));
}

static enum code read_issuers(
    struct node_answer *a, const json_t *rows, struct answer_hints hints)
{
	size_t n = json_array_size(rows);

	if (!json_is_array(rows) || n > ANSWER_ISSUERS_MAX)
		return E_INVAL;
	if ((a->issuers = calloc(n + 1, sizeof(*a->issuers))) == NULL)
		return E_NOMEM;
	for (; a->issuers_n < n; a->issuers_n++)
		if (!read_issuer(&a->issuers[a->issuers_n], a,
			json_array_get(rows, a->issuers_n), hints))
			return E_INVAL;
	return E_OK;
}

/* ---- Deny rules ---- */

/* `written` is there only if a rule was asked about. */
static bool read_policy(struct policy_answer *p, const json_t *row)
{
	p->written = json_is_true(json_object_get(row, "written"));
	return read_name(row, "cluster", &p->cluster) &&
	       read_text(row, "why", &p->why);
}

/* A node that is stopping answers null. */
static enum code read_deny_rules(struct node_answer *a, const json_t *o)
{
	const json_t *rows = json_object_get(o, "policies");
	size_t n = json_array_size(rows);
	const char *state;
	bool istiod;

	if (json_is_null(o))
		return E_OK;
	if (!read_name(o, "state", &state) ||
	    !read_flag(o, "istiod", &istiod) || !json_is_array(rows) ||
	    n > ANSWER_POLICIES_MAX)
		return E_INVAL;
	a->remote = !istiod;
	a->deny_pending = strcmp(state, "pending") == 0;
	if ((a->policies = calloc(n + 1, sizeof(*a->policies))) == NULL)
		return E_NOMEM;
	for (; a->policies_n < n; a->policies_n++)
		if (!read_policy(&a->policies[a->policies_n],
			json_array_get(rows, a->policies_n)))
			return E_INVAL;
	return E_OK;
}

/* ---- All of it ---- */

static bool read_lift(struct lift_answer *l, const json_t *o)
{
	l->exposed_until = "";
	return o == NULL ||
	       (read_flag(o, "blocked", &l->blocked) &&
		   read_count(json_object_get(o, "exposed"), &l->exposed) &&
		   read_text(o, "exposed_until", &l->exposed_until));
}

/* Release 1.2 lacks the two counts, which only show progress. */
static bool read_node(struct node_answer *a, const json_t *o)
{
	if (!read_count(
		json_object_get(o, "records_behind"), &a->records_behind))
		a->records_behind = 0;
	if (!read_count(
		json_object_get(o, "objects_behind"), &a->objects_behind))
		a->objects_behind = 0;
	return read_count(json_object_get(o, "id"), &a->id) && a->id != 0 &&
	       read_count(json_object_get(o, "applied"), &a->applied) &&
	       read_name(o, "cluster", &a->cluster) &&
	       read_flag(o, "quorum", &a->quorum) &&
	       read_flag(o, "linked", &a->linked) &&
	       read_flag(o, "stands_by", &a->stands_by) &&
	       read_flag(o, "busy", &a->busy) &&
	       read_flag(o, "merging", &a->merging) &&
	       read_text(o, "not_publishing", &a->not_publishing) &&
	       read_lift(&a->lift, json_object_get(o, "lift"));
}

enum code node_answer_read(struct node_answer *out, const json_t *o,
    struct answer_hints hints, struct err *e)
{
	enum code rc;

	*out = (struct node_answer){.not_carried = ""};
	rc = read_node(out, o) ? E_OK : E_INVAL;
	if (rc == E_OK)
		rc = read_issuers(out, json_object_get(o, "issuers"), hints);
	if (rc == E_OK)
		rc = read_deny_rules(out, json_object_get(o, "deny_rules"));
	if (rc == E_INVAL)
		return err_set(e, rc,
		    "the node's answer about the revocation is malformed");
	return rc == E_OK ? rc : err_nomem(e);
}

void node_answer_free(struct node_answer *a)
{
	free(a->issuers);
	free(a->policies);
	*a = (struct node_answer){0};
}

const struct issuer_answer *node_answer_issuer(
    const struct node_answer *a, const char *key_id)
{
	for (size_t i = 0; i < a->issuers_n; i++)
		if (strcmp(a->issuers[i].key_id, key_id) == 0)
			return &a->issuers[i];
	return NULL;
}
