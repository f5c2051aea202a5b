#include "front/api/changed_clusters.h"

#include "json/json.h"

/* Why no token of that cluster is accepted; NULL: some may be. */
static const char *refusal_of(
    const struct ca_view *v, const struct ca_cluster *c)
{
	if (c == NULL || c->removed)
		return "removed";
	if (c->token_review && !ca_cluster_has_issuing_node(v, c->name))
		return "no-node";
	return c->keys_n == 0 || !ca_keys_hold(v, c) ? "no-keys" : NULL;
}

static json_t *row_of(const struct front_changed *one, const struct ca_view *v)
{
	const struct ca_cluster *c = ca_view_cluster(v, span_str(one->cluster));
	json_t *namespaces = json_array();

	for (size_t i = 0; c != NULL && i < c->namespaces_n; i++)
		(void)json_array_append_new(
		    namespaces, json_span(c->namespaces[i]));
	return json_pack("{s:s, s:s?, s:o, s:o}", "cluster", one->cluster,
	    "refused", refusal_of(v, c), "namespaces", namespaces,
	    "tokens_changed",
	    one->tokens_ms != 0 ? json_time_ms(one->tokens_ms) : json_null());
}

json_t *changed_clusters_json(
    const struct front_status *s, const struct ca_view *v)
{
	json_t *rows = json_array();

	for (size_t i = 0; v != NULL && i < s->changed_n; i++)
		(void)json_array_append_new(rows, row_of(&s->changed[i], v));
	return rows;
}
