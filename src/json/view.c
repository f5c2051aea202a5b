/* view.c -- the small state as JSON, by the names of ca/model/types.h. */
#include "ca/model/policy.h"
#include "ca/model/words.h"
#include "json/json.h"

static json_t *key_json(const struct ca_token_key *k)
{
	json_t *o = json_object();

	json_set(o, "kid", json_span(k->kid));
	json_set(o, "alg", json_span(k->alg));
	json_set(o, "spki", json_base64(k->spki));
	return o;
}

json_t *json_cluster(const struct ca_cluster *c)
{
	json_t *o = json_object(), *keys = json_array();

	for (size_t i = 0; i < c->keys_n; i++)
		json_array_append_new(keys, key_json(&c->keys[i]));
	json_set(o, "name", json_span(c->name));
	json_set(o, "keys", keys);
	json_set(o, "issuer", json_span(c->issuer));
	json_set(o, "audiences", json_spans(c->audiences, c->audiences_n));
	json_set(o, "aliases", json_spans(c->aliases, c->aliases_n));
	json_set(o, "api_address", json_span(c->api_address));
	json_set(o, "namespaces", json_spans(c->namespaces, c->namespaces_n));
	json_set(o, "vm_namespaces",
	    json_spans(c->vm_namespaces, c->vm_namespaces_n));
	json_set(o, "keys_by_node", json_boolean(c->keys_by_node));
	json_set(o, "token_review", json_boolean(c->token_review));
	json_set(o, "keys_node", json_u64(c->keys_node));
	json_set(o, "removed", json_boolean(c->removed));
	return o;
}

static json_t *node_json(const struct ca_node *n)
{
	static const char *const members[] = {[CA_MEMBER_NONE] = "none",
	    [CA_MEMBER_LEARNER] = "learner",
	    [CA_MEMBER_VOTER] = "voter"};
	json_t *o = json_object();

	json_set(o, "id", json_u64(n->id));
	json_set(o, "cluster", json_span(n->cluster));
	json_set(o, "mesh_key", json_hex(n->mesh_key, sizeof(n->mesh_key)));
	json_set(o, "mesh_address", json_span(n->mesh_address));
	json_set(o, "api_addresses",
	    json_spans(n->api_addresses, n->api_addresses_n));
	json_set(o, "api_port", json_u64(n->api_port));
	json_set(o, "api_spki", json_base64(n->api_spki));
	json_set(o, "log_key", json_hex(n->log_key, sizeof(n->log_key)));
	json_set(o, "has_issuer", json_boolean(n->has_issuer));
	json_set(o, "removed", json_boolean(n->removed));
	json_set(o, "member", json_string(members[n->member]));
	if (n->heir_of != 0)
		json_set(o, "restored_from", json_u64(n->heir_of));
	return o;
}

const char *issuer_state_name(enum ca_issuer_state s)
{
	switch (s) {
	case CA_ISSUER_ACTIVE: return "active";
	case CA_ISSUER_RETIRED: return "retired";
	case CA_ISSUER_REVOKED: return "revoked";
	}
	return "unknown";
}

json_t *json_issuer(const struct ca_issuer *i)
{
	json_t *o = json_object();

	json_set(o, "key_id", json_hex(i->key_id, sizeof(i->key_id)));
	json_set(o, "class",
	    json_string(ca_is_former(i)      ? "former"
			: ca_is_delegated(i) ? "delegated"
			: ca_is_shared(i)    ? "shared"
					     : "node"));
	json_set(o, "node",
	    ca_is_delegated(i) || ca_is_shared(i) ? json_null()
						  : json_u64(i->node));
	json_set(o, "name", json_span(i->name));
	json_set(o, "cert", json_base64(i->cert));
	json_set(o, "spki", json_base64(i->spki));
	json_set(o, "not_before", json_time_s(i->not_before_s));
	json_set(o, "not_after", json_time_s(i->not_after_s));
	json_set(o, "added", json_time_ms(i->added_ms));
	json_set(o, "state", json_string(issuer_state_name(i->state)));
	return o;
}

json_t *json_operator(const struct ca_operator *p)
{
	static const struct {
		uint32_t bit;
		const char *name;
	} roles[] = {{CA_ROLE_ADMIN, "admin"}, {CA_ROLE_REVOKER, "revoker"},
	    {CA_ROLE_AUDITOR, "auditor"}};
	json_t *o = json_object(), *names = json_array();

	for (size_t i = 0; i < sizeof(roles) / sizeof(roles[0]); i++)
		if ((p->roles & roles[i].bit) != 0)
			json_array_append_new(
			    names, json_string(roles[i].name));
	json_set(o, "name", json_span(p->name));
	json_set(o, "spki", json_base64(p->spki));
	json_set(o, "roles", names);
	json_set(o, "removed", json_boolean(p->removed));
	return o;
}

static json_t *setting_json(
    const struct ca_policy *p, const struct policy_setting *s)
{
	struct policy_value v = policy_value_get(p, s);

	switch (s->kind) {
	case SETTING_FLAG: return json_boolean(v.number);
	case SETTING_CLUSTER:
	case SETTING_URL: return json_span(v.texts[0]);
	case SETTING_LIST: return json_spans(v.texts, v.texts_n);
	default: return json_u64(v.number);
	}
}

json_t *json_policy(const struct ca_policy *p)
{
	const struct policy_setting *all[POLICY_SETTINGS];
	json_t *o = json_object();

	policy_settings_in(POLICY_IN_JSON, all);
	json_set(o, "version", json_u64(p->version));
	for (size_t i = 0; i < POLICY_SETTINGS; i++)
		json_set(o, all[i]->name, setting_json(p, all[i]));
	return o;
}

static json_t *crl_json(const struct ca_crl *c)
{
	json_t *o = json_object();

	json_set(o, "issuer", json_hex(c->issuer, sizeof(c->issuer)));
	json_set(o, "number", json_u64(c->number));
	json_set(o, "this_update", json_time_s(c->this_s));
	json_set(o, "next_update", json_time_s(c->next_s));
	json_set(o, "entries", json_u64(c->entries));
	json_set(o, "signed_index", json_u64(c->signed_index));
	json_set(o, "content_index", json_u64(c->content_index));
	json_set(o, "dirty_index", json_u64(c->dirty_index));
	json_set(o, "frozen_number", json_u64(c->frozen_number));
	json_set(o, "dirty",
	    json_boolean(c->number == 0 || c->dirty_index > c->frozen_index ||
			 c->number != c->frozen_number));
	return o;
}

static json_t *upstream_json(const struct ca_upstream *u)
{
	json_t *o, *certs;

	if (u->certs_n == 0)
		return json_null();
	o = json_object();
	certs = json_array();
	for (size_t i = 0; i < u->certs_n; i++)
		json_array_append_new(certs, json_base64(u->certs[i]));
	json_set(o, "certs", certs);
	json_set(o, "crl_urls", json_spans(u->urls, u->certs_n - 1));
	json_set(o, "anchor", json_string(ca_anchor_word(u->anchor)));
	json_set(o, "not_after", json_time_s(u->not_after_s));
	return o;
}

json_t *json_endpoint(const struct ca_bundle *b)
{
	const struct ca_endpoint *p = &b->endpoint;
	json_t *o;

	if (!ca_bundle_is_polled(b))
		return json_null();
	o = json_object();
	json_set(o, "url", json_span(p->url));
	json_set(o, "profile", json_string(ca_endpoint_profile(p)));
	json_set(o, "id", json_span(p->id));
	json_set(o, "cas", json_u64(p->cas_n));
	json_set(o, "fetched_by", json_u64(p->node));
	return o;
}

json_t *json_trust_bundle(const struct ca_bundle *b)
{
	static const char *const of[] = {
	    [CA_BUNDLE_OTHERS] = "others",
	    [CA_BUNDLE_NEXT] = "next root",
	    [CA_BUNDLE_LAST] = "last root",
	};
	json_t *o = json_object(), *certs = json_array();

	for (size_t i = 0; i < b->certs_n; i++)
		json_array_append_new(certs, json_base64(b->certs[i]));
	json_set(o, "trust_domain", json_span(b->trust_domain));
	json_set(o, "certs", certs);
	json_set(o, "cross", json_base64(b->cross));
	json_set(o, "upstream", upstream_json(&b->upstream));
	json_set(o, "of", json_string(of[b->of]));
	json_set(o, "sequence", json_u64(b->sequence));
	json_set(o, "endpoint", json_endpoint(b));
	return o;
}

#define LIST(o, v, name, one)                                                  \
	do {                                                                   \
		json_t *list_ = json_array();                                  \
		for (size_t i_ = 0; i_ < (v)->name##_n; i_++)                  \
			json_array_append_new(list_, one(&(v)->name[i_]));     \
		json_set(o, #name, list_);                                     \
	} while (0)

static json_t *client_json(const struct ca_client *c)
{
	json_t *o = json_object();

	json_set(o, "name", json_span(c->name));
	json_set(o, "via", json_string(via_word(c->via)));
	json_set(o, "sha256", json_hex(c->check.p, SHA256_LEN));
	return o;
}

json_t *json_profile(const struct ca_profile *p)
{
	json_t *o = json_object();

	json_set(o, "name", json_span(p->name));
	json_set(o, "clusters", json_spans(p->clusters, p->clusters_n));
	json_set(o, "accounts", json_spans(p->accounts, p->accounts_n));
	json_set(o, "dns", json_spans(p->dns, p->dns_n));
	json_set(o, "doors", json_words(door_words, p->doors));
	LIST(o, p, clients, client_json);
	json_set(o, "ocsp", json_span(p->status.ocsp));
	json_set(o, "crl", json_span(p->status.crl));
	json_set(o, "wildcards", json_boolean(p->wildcards));
	json_set(o, "ip", json_spans(p->networks, p->networks_n));
	json_set(o, "workloads", json_spans(p->identities, p->identities_n));
	json_set(o, "keys", json_words(key_words, p->keys));
	json_set(o, "usages", json_words(usage_words, ca_profile_usages(p)));
	json_set(o, "key_usages", json_words(key_usage_words, p->key_usages));
	json_set(o, "subject", json_spans(p->subject, p->subject_n));
	json_set(o, "allow_subject",
	    json_spans(p->allowed_subject, p->allowed_subject_n));
	json_set(o, "emails", json_spans(p->emails, p->emails_n));
	json_set(o, "strict", json_boolean(p->strict));
	json_set(o, "ttl_default_s", json_u64(p->ttl_default_s));
	json_set(o, "ttl_max_s", json_u64(p->ttl_max_s));
	return o;
}

json_t *json_view(const struct ca_view *v)
{
	json_t *o = json_object();

	json_set(o, "trust_domain", json_span(v->trust_domain));
	json_set(o, "applied", json_u64(v->applied));
	json_set(o, "root", json_base64(v->root_cert));
	json_set(o, "root_crl", json_base64(v->root_crl));
	json_set(o, "upstream", upstream_json(&v->upstream));
	json_set(o, "genesis", json_base64(v->genesis_raw));
	json_set(o, "genesis_time", json_time_ms(v->genesis_ms));
	json_set(o, "policy", json_policy(&v->policy));
	LIST(o, v, clusters, json_cluster);
	LIST(o, v, nodes, node_json);
	LIST(o, v, issuers, json_issuer);
	LIST(o, v, operators, json_operator);
	LIST(o, v, crls, crl_json);
	LIST(o, v, bundles, json_trust_bundle);
	LIST(o, v, profiles, json_profile);
	return o;
}
