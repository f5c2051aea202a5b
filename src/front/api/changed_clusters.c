#include "front/api/changed_clusters.h"

#include "json/json.h"

static json_t *row_of(const struct front_changed *one, const struct ca_view *v)
{
	const struct ca_cluster *c = ca_view_cluster(v, span_str(one->cluster));
	json_t *namespaces = json_array();

	for (size_t i = 0; c != NULL && i < c->namespaces_n; i++)
		(void)json_array_append_new(
		    namespaces, json_span(c->namespaces[i]));
	return json_pack("{s:s, s:s?, s:o, s:b, s:o}", "cluster", one->cluster,
	    "refused", ca_cluster_refusal(v, c), "namespaces", namespaces,
	    "narrowed", one->narrowed, "tokens_changed",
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
