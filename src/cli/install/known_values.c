/* known_values.c -- Finds mistyped names among the chart's values, before a
 * file is written that Helm or a GitOps controller would refuse.  Their types
 * and ranges are left to Helm. */
#include "cli/install/install.h"
#include "cli/term/near.h"

static enum code unknown(const struct install *in, const struct yaml_pair *p,
    json_t *known, struct err *e)
{
	struct near near = {.word = p->key};
	char hint[NEAR_SIZE];

	for (void *at = json_object_iter(known); at != NULL;
	     at = json_object_iter_next(known, at))
		near_try(&near, json_object_iter_key(at));
	return err_set(e, E_INVAL, "%s:%zu: the chart has no value %s%s",
	    in->f->path, p->line, p->key, near_hint(&near, hint));
}

/* NOLINTNEXTLINE(misc-no-recursion): YAML_TREE_DEPTH_MAX bounds it */
static enum code check(const struct install *in, const struct yaml_value *v,
    const json_t *schema, struct err *e)
{
	json_t *known = json_object_get(schema, "properties");
	bool closed =
	    json_is_false(json_object_get(schema, "additionalProperties"));
	enum code rc = E_OK;

	if (v == NULL || v->kind != YAML_MAP)
		return E_OK;
	for (size_t i = 0; rc == E_OK && i < v->n; i++) {
		const struct yaml_pair *p = &v->items[i];
		const json_t *below = json_object_get(known, p->key);

		if (below != NULL)
			rc = check(in, p->value, below, e);
		else if (closed)
			rc = unknown(in, p, known, e);
	}
	return rc;
}

enum code install_check_values(const struct install *in, struct err *e)
{
	const struct span text =
	    install_deployed("helm/quorate/", "values.schema.json");
	json_auto_t *schema =
	    json_loadb((const char *)text.p, text.len, 0, NULL);
	enum code rc = schema != NULL
			   ? check(in, in->f->install.values, schema, e)
			   : err_nomem(e);

	DOMAIN_EACH_NODE(in->f, n)
		if (rc == E_OK)
			rc = check(in, n->values, schema, e);
	return rc;
}
