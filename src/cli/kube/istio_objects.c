#include "cli/kube/istio_objects.h"

#include <stdlib.h>

#include "cli/kube/shape.h"
#include "cli/term/output.h"

/* ---- PeerAuthentications ---- */

static enum mtls_mode mode_of(const json_t *mtls)
{
	if (IS_AT("PERMISSIVE", mtls, "mode") || IS_AT("DISABLE", mtls, "mode"))
		return MTLS_LAX;
	return IS_AT("STRICT", mtls, "mode") ? MTLS_STRICT : MTLS_INHERITED;
}

static struct peer_authentication peer_authentication_of(const json_t *o)
{
	json_t *ports = AT(o, "spec", "portLevelMtls"), *mtls;
	const char *port;
	struct peer_authentication one = {
	    .meta = kube_meta_read(AT(o, "metadata")),
	    .has_selector =
		json_object_size(AT(o, "spec", "selector", "matchLabels")) > 0,
	    .mode = mode_of(AT(o, "spec", "mtls")),
	};

	json_object_foreach(ports, port, mtls)
	{
		one.has_lax_port |= mode_of(mtls) == MTLS_LAX;
	}
	return one;
}

struct peer_authentications peer_authentications_read(
    struct kube_pool *pool, const json_t *items)
{
	struct peer_authentications all = {.read = items != NULL};

	for (size_t i = 0; i < json_array_size(items); i++)
		KUBE_APPEND(pool, all,
		    peer_authentication_of(json_array_get(items, i)));
	return all;
}

/* ---- DestinationRules ---- */

static bool is_with_file(const json_t *tls)
{
	return (IS_AT("SIMPLE", tls, "mode") || IS_AT("MUTUAL", tls, "mode")) &&
	       TEXT_AT(tls, "credentialName")[0] == '\0' &&
	       !json_is_true(AT(tls, "insecureSkipVerify"));
}

/* owner is a rule's spec, or one of its subsets. */
static bool has_file(const json_t *owner)
{
	const json_t *policy = AT(owner, "trafficPolicy"), *part;
	bool found = is_with_file(AT(policy, "tls"));
	size_t i;

	json_array_foreach(AT(policy, "portLevelSettings"), i, part)
	{
		found |= is_with_file(AT(part, "tls"));
	}
	return found;
}

static struct destination_rule destination_rule_of(const json_t *o)
{
	const json_t *subsets = AT(o, "spec", "subsets");
	struct destination_rule one = {
	    .meta = kube_meta_read(AT(o, "metadata")),
	    .verifies_with_file = has_file(AT(o, "spec")),
	};

	for (size_t i = 0; i < json_array_size(subsets); i++)
		one.verifies_with_file |= has_file(json_array_get(subsets, i));
	return one;
}

struct destination_rules destination_rules_read(
    struct kube_pool *pool, const json_t *items)
{
	struct destination_rules all = {.read = items != NULL};

	for (size_t i = 0; i < json_array_size(items); i++)
		KUBE_APPEND(
		    pool, all, destination_rule_of(json_array_get(items, i)));
	return all;
}

/* ---- AuthorizationPolicies ---- */

static const struct {
	const char *field, *negated, *key;
	bool has_domain;
} attributes[] = {
    {"principals", "notPrincipals", "source.principal", true},
    {"trustDomains", "notTrustDomains", "source.trustDomain", true},
    {"namespaces", "notNamespaces", "source.namespace", false},
    {"serviceAccounts", "notServiceAccounts", "source.serviceAccount", false},
};

static void note_values(
    struct peer_match *m, const json_t *values, bool has_domain)
{
	bool any = !has_domain;

	if (json_array_size(values) == 0)
		return;
	for (size_t i = 0; i < json_array_size(values); i++) {
		const char *text = json_string_value(json_array_get(values, i));

		any |= text != NULL && text[0] == '*';
	}
	m->any_domain |= any;
	m->pinned |= !any;
}

static struct policy_source source_of(const json_t *source, const json_t *when)
{
	struct policy_source s = {0};

	for (size_t i = 0; i < sizeof(attributes) / sizeof(*attributes); i++) {
		bool has_domain = attributes[i].has_domain;

		note_values(
		    &s.plain, AT(source, attributes[i].field), has_domain);
		note_values(
		    &s.negated, AT(source, attributes[i].negated), has_domain);
		for (size_t k = 0; k < json_array_size(when); k++) {
			const json_t *one = json_array_get(when, k);

			if (!IS_AT(attributes[i].key, one, "key"))
				continue;
			note_values(&s.plain, AT(one, "values"), has_domain);
			note_values(
			    &s.negated, AT(one, "notValues"), has_domain);
		}
	}
	return s;
}

static enum policy_action action_of(const json_t *spec)
{
	if (IS_AT("DENY", spec, "action") || IS_AT("CUSTOM", spec, "action"))
		return ACTION_DENY_OR_CUSTOM;
	return IS_AT("AUDIT", spec, "action") ? ACTION_AUDIT : ACTION_ALLOW;
}

static struct authorization_policy policy_of(
    struct kube_pool *pool, const json_t *o)
{
	const json_t *rules = AT(o, "spec", "rules"), *rule;
	struct authorization_policy one = {
	    .meta = kube_meta_read(AT(o, "metadata")),
	    .action = action_of(AT(o, "spec")),
	};
	size_t i;

	json_array_foreach(rules, i, rule)
	{
		const json_t *from = AT(rule, "from");

		for (size_t k = 0; k == 0 || k < json_array_size(from); k++)
			KUBE_APPEND(pool, one.sources,
			    source_of(AT(json_array_get(from, k), "source"),
				AT(rule, "when")));
	}
	return one;
}

struct authorization_policies authorization_policies_read(
    struct kube_pool *pool, const json_t *items)
{
	struct authorization_policies all = {.read = items != NULL};

	for (size_t i = 0; i < json_array_size(items); i++)
		KUBE_APPEND(
		    pool, all, policy_of(pool, json_array_get(items, i)));
	return all;
}

/* ---- ServiceEntries ---- */

static struct service_entry service_entry_of(const json_t *o)
{
	const json_t *endpoints = AT(o, "spec", "endpoints"), *endpoint;
	struct service_entry one = {
	    .meta = kube_meta_read(AT(o, "metadata")),
	    .internal = IS_AT("MESH_INTERNAL", o, "spec", "location"),
	    .names_identity =
		json_array_size(AT(o, "spec", "subjectAltNames")) > 0,
	};
	size_t i;

	json_array_foreach(endpoints, i, endpoint)
	{
		one.names_identity |= !IS_AT("", endpoint, "serviceAccount");
		one.mutual |= IS_AT(
		    "istio", endpoint, "labels", "security.istio.io/tlsMode");
	}
	return one;
}

struct service_entries service_entries_read(
    struct kube_pool *pool, const json_t *items)
{
	struct service_entries all = {.read = items != NULL};

	for (size_t i = 0; i < json_array_size(items); i++)
		KUBE_APPEND(
		    pool, all, service_entry_of(json_array_get(items, i)));
	return all;
}

/* ---- EnvoyFilters ---- */

static bool federates(const json_t *filter)
{
	char *text = json_dumps(AT(filter, "spec"), JSON_COMPACT);
	bool does = text != NULL && strstr(text, ":\"FEDERATED\"") != NULL;

	free(text);
	return does;
}

static bool has_pings(const json_t *args)
{
	/* Without the second, gRPC stops after two pings. */
	return AT(args, "grpc.keepalive_time_ms") != NULL &&
	       AT(args, "grpc.http2.max_pings_without_data") != NULL;
}

static struct filter_service service_of(struct kube_pool *pool, const json_t *o)
{
	const json_t *args = AT(o, "channel_args", "args");
	const json_t *read = AT(args, "quorate.roots_read");
	char *text = json_dumps(read, JSON_ENCODE_ANY | JSON_SORT_KEYS);
	struct filter_service one = {
	    .address = TEXT_AT(o, "target_uri"),
	    .stat_prefix = TEXT_AT(o, "stat_prefix"),
	    .has_pings = has_pings(args),
	    .roots_read =
		text != NULL ? kube_pool_printf(pool, "%s", text) : NULL,
	};

	pool->failed |= read != NULL && text == NULL;
	free(text);
	return one;
}

/* The JSON parser limits the depth. */
static void find_services(
    struct kube_pool *pool, struct envoy_filter *filter, json_t *o)
{
	const char *key;
	json_t *value;

	for (size_t i = 0; i < json_array_size(o); i++)
		find_services(pool, filter, json_array_get(o, i));
	json_object_foreach(o, key, value)
	{
		if (strcmp(key, "google_grpc") == 0)
			KUBE_APPEND(
			    pool, filter->services, service_of(pool, value));
		else
			find_services(pool, filter, value);
	}
}

static struct envoy_filter filter_of(struct kube_pool *pool, const json_t *o)
{
	json_t *labels = AT(o, "spec", "workloadSelector", "labels"), *value;
	const char *key;
	struct envoy_filter one = {
	    .meta = kube_meta_read(AT(o, "metadata")),
	    .federates = federates(o),
	};

	json_object_foreach(labels, key, value)
	{
		KUBE_APPEND(pool, one.labels,
		    kube_pool_printf(pool, "%s=%s", key, shape_text(value)));
	}
	find_services(pool, &one, AT(o, "spec"));
	return one;
}

struct envoy_filters envoy_filters_read(
    struct kube_pool *pool, const json_t *items)
{
	struct envoy_filters all = {.read = items != NULL};

	for (size_t i = 0; i < json_array_size(items); i++)
		KUBE_APPEND(
		    pool, all, filter_of(pool, json_array_get(items, i)));
	return all;
}

/* ---- ConfigMaps ---- */

static struct class_default class_default_of(const json_t *o)
{
	return (struct class_default){
	    .meta = kube_meta_read(AT(o, "metadata")),
	    .class = TEXT_AT(o, "metadata", "labels", CLASS_LABEL),
	    .release = TEXT_AT(
		o, "metadata", "annotations", "meta.helm.sh/release-name"),
	    .overlay = TEXT_AT(o, "data", "deployment"),
	};
}

struct class_defaults class_defaults_read(
    struct kube_pool *pool, const json_t *items)
{
	struct class_defaults all = {.read = items != NULL};

	for (size_t i = 0; i < json_array_size(items); i++)
		KUBE_APPEND(
		    pool, all, class_default_of(json_array_get(items, i)));
	return all;
}

struct mesh_configs mesh_configs_read(
    struct kube_pool *pool, const json_t *items)
{
	struct mesh_configs all = {.read = items != NULL};

	for (size_t i = 0; i < json_array_size(items); i++) {
		const json_t *map = json_array_get(items, i);
		const char *text = json_string_value(AT(map, "data", "mesh"));

		if (text != NULL &&
		    (IS_AT("istio", map, "metadata", "name") ||
			AT(map, "metadata", "labels", "istio.io/rev") != NULL))
			KUBE_APPEND(pool, all, mesh_config_read(pool, text));
	}
	return all;
}
