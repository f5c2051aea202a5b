#include "json/suspension.h"

#include "ca/apply/suspend.h"
#include "json/json.h"

static json_t *row_of(
    const struct ca_view *v, const struct suspension *one, uint64_t now_s)
{
	const struct ca_node *n = ca_view_node(v, one->node);
	json_t *issuers = json_array();

	for (size_t i = 0; i < v->issuers_n; i++)
		if (v->issuers[i].node == one->node &&
		    ca_issuer_can_pass(&v->issuers[i], now_s))
			(void)json_array_append_new(issuers,
			    json_hex(v->issuers[i].key_id, CA_KEY_ID_LEN));
	return json_pack("{s:o, s:o, s:o, s:o, s:o}", "node",
	    json_u64(one->node), "cluster",
	    json_span(n != NULL ? n->cluster : span_str("")), "since",
	    json_time_ms(one->since_ms), "index",
	    one->index != 0 ? json_u64(one->index) : json_null(), "issuers",
	    issuers);
}

json_t *json_suspensions(
    const struct ca_view *v, const struct suspensions *all, uint64_t now_s)
{
	json_t *rows = json_array();

	for (size_t i = 0; v != NULL && i < all->n; i++)
		if (json_array_append_new(rows, row_of(v, &all->v[i], now_s)) !=
		    0) {
			json_decref(rows);
			return NULL;
		}
	return rows;
}
