/* istio_objects.h -- The objects that configure Istio, as typed values.
 *
 * Each reader takes the `items` of a list, which may be any JSON, or NULL if
 * the list could not be read.  Then `read` is false, which a rule must not take
 * for "there are none".  Only kubectl's output limits the number of rows.
 * Texts borrow from the JSON and from the pool. */
#ifndef QUORATE_CLI_KUBE_ISTIO_OBJECTS_H
#define QUORATE_CLI_KUBE_ISTIO_OBJECTS_H

#include "cli/kube/mesh_config.h"
#include "cli/kube/object.h"

#define CLASS_LABEL "gateway.istio.io/defaults-for-class"

enum mtls_mode {
	MTLS_INHERITED, /* or it is not known */
	MTLS_LAX,       /* PERMISSIVE or DISABLE */
	MTLS_STRICT
};

struct peer_authentication {
	struct kube_meta meta;
	bool has_selector;
	enum mtls_mode mode;
	bool has_lax_port;
};
KUBE_LIST(peer_authentications, struct peer_authentication);

struct destination_rule {
	struct kube_meta meta;
	/* For some subset or port, it originates TLS and verifies the server
	 * with a CA file, which may be the system's. */
	bool verifies_with_file;
};
KUBE_LIST(destination_rules, struct destination_rule);

/* What the fields of a source and the conditions of its rule say of a peer. */
struct peer_match {
	bool any_domain; /* one matches identities of every trust domain */
	bool pinned;     /* one names trust domains */
};

struct policy_source {
	struct peer_match plain, negated;
};

enum policy_action { ACTION_ALLOW, ACTION_DENY_OR_CUSTOM, ACTION_AUDIT };

struct authorization_policy {
	struct kube_meta meta;
	enum policy_action action;
	struct {
		struct policy_source *v;
		size_t n;
	} sources; /* of all rules; a rule without `from` has one */
};
KUBE_LIST(authorization_policies, struct authorization_policy);

struct service_entry {
	struct kube_meta meta;
	bool internal;       /* MESH_INTERNAL */
	bool mutual;         /* an endpoint is labeled for Istio's mTLS */
	bool names_identity; /* by subjectAltNames, or an endpoint's account */
};
KUBE_LIST(service_entries, struct service_entry);

/* A google_grpc anywhere in an EnvoyFilter. */
struct filter_service {
	const char *address, *stat_prefix;
	bool has_pings;
	const char *roots_read; /* quorate.roots_read, as JSON; NULL: none */
};

struct envoy_filter {
	struct kube_meta meta;
	bool federates;           /* it names the SDS resource FEDERATED */
	struct kube_texts labels; /* KEY=VALUE, of its workloadSelector */
	struct {
		struct filter_service *v;
		size_t n;
	} services;
};
KUBE_LIST(envoy_filters, struct envoy_filter);

/* A ConfigMap with CLASS_LABEL. */
struct class_default {
	struct kube_meta meta;
	const char *class, *release;
	const char *overlay; /* YAML, for the Deployment */
};
KUBE_LIST(class_defaults, struct class_default);

/* Of the ConfigMaps in Istio's namespace: one for each revision. */
KUBE_LIST(mesh_configs, struct mesh_config);

struct peer_authentications peer_authentications_read(
    struct kube_pool *pool, const json_t *items);
struct destination_rules destination_rules_read(
    struct kube_pool *pool, const json_t *items);
struct authorization_policies authorization_policies_read(
    struct kube_pool *pool, const json_t *items);
struct service_entries service_entries_read(
    struct kube_pool *pool, const json_t *items);
struct envoy_filters envoy_filters_read(
    struct kube_pool *pool, const json_t *items);
struct class_defaults class_defaults_read(
    struct kube_pool *pool, const json_t *items);
struct mesh_configs mesh_configs_read(
    struct kube_pool *pool, const json_t *items);

#endif
