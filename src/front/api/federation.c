#include "front/api/federation.h"

#include "base/clock.h"
#include "http/server/grpc.h"
#include "pki/confine.h"
#include "pki/foreign/upstream_crl.h"

static json_t *time_or_null(uint64_t unix_s)
{
	return unix_s != 0 ? json_time_s(unix_s) : json_null();
}

static uint64_t last_expiry_s(const struct ca_bundle *b)
{
	struct pki_summary root;
	uint64_t last_s = 0;

	for (size_t i = 0; i < b->certs_n; i++) {
		pki_cert_summary(b->certs[i], &root);
		if (root.until_s > last_s)
			last_s = root.until_s;
	}
	return last_s;
}

static const struct front_poll *poll_of(
    const struct front_status *s, const struct ca_bundle *b)
{
	static const struct front_poll none;

	for (size_t i = 0; ca_bundle_is_polled(b) && i < CA_ENDPOINTS_MAX; i++)
		if (span_eq_str(b->trust_domain, s->polls[i].trust_domain))
			return &s->polls[i];
	return &none;
}

static json_t *places_json(const struct ca_bundle *b, bool in_sds)
{
	size_t proxies = grpc_subscribers(SDS_FEDERATED);
	json_t *list = json_array();

	if (b->certs_n == 0)
		return list;
	json_array_append_new(list, json_string("federated.json"));
	if (in_sds && proxies > 0)
		json_array_append_new(
		    list, json_sprintf("%zu %s of this node", proxies,
			      proxies == 1 ? "proxy" : "proxies"));
	return list;
}

static void add_places(
    json_t *o, const struct ca_view *v, const struct ca_bundle *b)
{
	struct buf anchors = {0};
	struct err left_out;

	confine_bundle(&anchors, v, b, clock_unix_ms() / 1000, &left_out);
	json_set(o, "trusted_in", places_json(b, anchors.len > 0));
	json_set(o, "in_sds", json_boolean(anchors.len > 0));
	json_set(o, "sds_error", json_span(span_str(left_out.text)));
	buf_free(&anchors);
}

static json_t *domain_json(const struct front_status *s,
    const struct ca_view *v, const struct ca_bundle *b)
{
	const struct front_poll *poll = poll_of(s, b);
	json_t *o = json_object();

	json_set(o, "trust_domain", json_span(b->trust_domain));
	json_set(o, "count", json_u64(b->certs_n));
	json_set(o, "not_after", time_or_null(last_expiry_s(b)));
	json_set(o, "changed", json_time_s(b->changed_ms / 1000));
	add_places(o, v, b);
	json_set(o, "endpoint", json_endpoint(b));
	json_set(o, "last_fetch", time_or_null(poll->fetched_s));
	json_set(o, "stale", json_boolean(poll->stale));
	json_set(o, "error", json_span(span_str(poll->error)));
	return o;
}

json_t *federation_json(const struct front_status *s, const struct ca_view *v)
{
	json_t *list = json_array();

	for (size_t i = 0; v != NULL && i < v->bundles_n; i++)
		if (ca_bundle_exists(&v->bundles[i]) &&
		    !span_eq(v->bundles[i].trust_domain, v->trust_domain))
			json_array_append_new(
			    list, domain_json(s, v, &v->bundles[i]));
	return list;
}
