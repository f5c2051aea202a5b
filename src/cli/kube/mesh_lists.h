/* mesh_lists.h -- Lists a cluster's namespaces and Istio's objects, after
 * mesh_read().  What cannot be read has `read` false, and is listed in
 * m->unseen.  All is the mesh's pool's. */
#ifndef QUORATE_CLI_KUBE_MESH_LISTS_H
#define QUORATE_CLI_KUBE_MESH_LISTS_H

#include "cli/kube/istio_objects.h"
#include "cli/kube/kube_node.h"
#include "cli/kube/mesh.h"

struct mesh_namespace {
	const char *name;
	const json_t *labels;    /* for mesh_config_selects() */
	const char *injected_by; /* a revision or its tag; NULL: none */
	bool ambient;            /* it or one of its pods opts in */
};
KUBE_LIST(mesh_namespaces, struct mesh_namespace);

/* Of namespaces, each once.  It is empty unless all could be read. */
KUBE_LIST(namespace_names, const char *);

/* A running Deployment of istio-csr. */
struct istio_csr {
	const char *ns, *name;
	const char *selector; /* of its pods, for kubectl */
};
KUBE_LIST(istio_csrs, struct istio_csr);

/* The active ones. */
struct mesh_namespaces mesh_list_namespaces(struct mesh *m);
/* labels: {NAME: its labels}; NULL: unseen.  ambient: {NAME: anything}. */
struct mesh_namespaces mesh_namespaces_read(
    struct kube_pool *pool, json_t *labels, const json_t *ambient);
/* Those that a label puts into the mesh, some of them twice. */
struct kube_texts mesh_list_labeled(struct mesh *m);
/* Those that match any of the selectors, as the API server evaluates them. */
struct namespace_names mesh_list_selected(
    struct mesh *m, const struct config_list *selectors);
/* Those with proxies, other than waypoints, that a federating filter selects.
 */
struct namespace_names mesh_list_federating(
    struct mesh *m, const struct envoy_filters *filters);
bool namespace_names_have(struct namespace_names names, const char *ns);

/* Those that serve this mesh, or do not say which. */
struct istio_csrs mesh_list_istio_csrs(struct mesh *m);
struct class_defaults mesh_list_class_defaults(struct mesh *m);
struct mesh_configs mesh_list_configs(struct mesh *m);
struct envoy_filters mesh_list_envoy_filters(struct mesh *m);
struct authorization_policies mesh_list_policies(struct mesh *m);
struct service_entries mesh_list_service_entries(struct mesh *m);
/* A failure of these two is not listed in m->unseen. */
struct peer_authentications mesh_list_peer_authentications(struct mesh *m);
struct destination_rules mesh_list_destination_rules(struct mesh *m);

#endif
