/* Makes the components of a mesh from flat JSON rows, which a test can change
 * in a line.  A row's `env` has its variables. */
#ifndef QUORATE_TESTS_DOCTOR_MESH_H
#define QUORATE_TESTS_DOCTOR_MESH_H

#include <stdlib.h>

#include "cli/kube/mesh.h"
#include "cli/kube/shape.h"

/* A Deployment or DaemonSet, for the real readers. */
static inline json_t *object_of(
    struct kube_pool *pool, const json_t *row, const char *chart)
{
	json_t *env = json_array(), *variables = AT(row, "env"), *value;
	const char *name;

	json_object_foreach(variables, name, value)
	{
		json_array_append_new(
		    env, json_pack("{s:s, s:O}", "name", name, "value", value));
	}
	return kube_pool_hold(
	    pool, json_pack("{s:{s:s, s:s, s:{s:s+}, s:{s:s}}, s:{s:{s:{s:s, "
			    "s:[{s:s+, s:o}]}}}}",
		      "metadata", "name", TEXT_AT(row, "name"), "namespace",
		      TEXT_AT(row, "namespace"), "labels", "helm.sh/chart",
		      chart, TEXT_AT(row, "version"), "annotations",
		      "meta.helm.sh/release-name", TEXT_AT(row, "release"),
		      "spec", "template", "spec", "serviceAccountName",
		      TEXT_AT(row, "account"), "containers", "image",
		      "istio:", TEXT_AT(row, "istio_version"), "env", env));
}

static inline struct mesh_istiod istiod_of(
    struct kube_pool *pool, const json_t *row)
{
	struct mesh_istiod one =
	    istiod_read(pool, object_of(pool, row, "istiod-"));
	char *values = json_dumps(AT(row, "values"), 0);

	istiod_read_settings(
	    pool, &one, TEXT_AT(row, "mesh"), values != NULL ? values : "");
	free(values);
	one.ca = json_is_true(AT(row, "ca"));
	one.cluster = TEXT_AT(row, "cluster");
	one.ca_address = TEXT_AT(row, "ca_address");
	return one;
}

static inline struct ztunnel ztunnel_of(
    struct kube_pool *pool, const json_t *row)
{
	struct ztunnel one =
	    ztunnel_read(pool, object_of(pool, row, "ztunnel-"));

	one.cluster = TEXT_AT(row, "cluster");
	one.ca_address = TEXT_AT(row, "ca_address");
	return one;
}

static inline struct workload workload_of(
    struct kube_pool *pool, const json_t *row)
{
	const json_t *env = AT(row, "env"), *pods = AT(row, "pods");
	struct workload one = {
	    .name = TEXT_AT(row, "name"),
	    .ns = TEXT_AT(row, "namespace"),
	    .revision = TEXT_AT(row, "revision"),
	    .cluster = TEXT_AT(row, "cluster"),
	    .istio_version = TEXT_AT(row, "istio_version"),
	    .ca_address = TEXT_AT(row, "ca_address"),
	    .gateway_class = TEXT_AT(row, "gateway_class"),
	    .root_map = TEXT_AT(row, "root_map"),
	    .crl_map = TEXT_AT(row, "crl_map"),
	    .audience = TEXT_AT(row, "audience"),
	    .pod_signer = TEXT_AT(row, "pod_signer"),
	    .started = TEXT_AT(row, "started"),
	    .running = TEXT_AT(row, "running"),
	    .managed = json_is_true(AT(row, "managed")),
	    .crl_sub_path = json_is_true(AT(row, "crl_sub_path")),
	    .socket = json_is_true(AT(row, "socket")),
	    .role = IS_AT("ztunnel", row, "role")  ? PROXY_ZTUNNEL
		    : IS_AT("router", row, "role") ? PROXY_ROUTER
						   : PROXY_SIDECAR,
	    .trust_domain = TEXT_AT(env, "TRUST_DOMAIN"),
	    .cert_provider = TEXT_AT(env, "PILOT_CERT_PROVIDER"),
	    .crl_path = TEXT_AT(env, "CRL_PATH"),
	    .crl_disabled =
		!shape_is_on(TEXT_AT(env, "PILOT_ENABLE_CA_CRL"), true),
	    .proxyless = shape_is_on(TEXT_AT(env, "DISABLE_ENVOY"), false),
	};

	for (size_t i = 0; i < json_array_size(pods); i++)
		KUBE_APPEND(
		    pool, one.pods, shape_text(json_array_get(pods, i)));
	return one;
}

static inline void doctor_mesh_fill(struct mesh *m, const json_t *istiods,
    const json_t *ztunnels, const json_t *workloads)
{
	m->istiods.n = m->ztunnels.n = m->workloads.n = 0;
	for (size_t i = 0; i < json_array_size(istiods); i++)
		KUBE_APPEND(&m->pool, m->istiods,
		    istiod_of(&m->pool, json_array_get(istiods, i)));
	for (size_t i = 0; i < json_array_size(ztunnels); i++)
		KUBE_APPEND(&m->pool, m->ztunnels,
		    ztunnel_of(&m->pool, json_array_get(ztunnels, i)));
	for (size_t i = 0; i < json_array_size(workloads); i++)
		KUBE_APPEND(&m->pool, m->workloads,
		    workload_of(&m->pool, json_array_get(workloads, i)));
}

#endif
