/* facts.h -- Everything that `quorate doctor` reads, before it is judged.
 *
 * A JSON member is NULL if it could not be read, and a list is then not `read`;
 * mesh.unseen says why.  The rules must not take that for "there is none". */
#ifndef QUORATE_CLI_DOCTOR_FACTS_H
#define QUORATE_CLI_DOCTOR_FACTS_H

#include "ca/ca.h"
#include "cli/answers/node_status.h"
#include "cli/kube/kube_node.h"
#include "cli/kube/mesh_trust.h"

struct facts {
	struct mesh mesh;
	uint64_t now_s;
	unsigned assumed_version; /* of images that name none; 0: unknown */

	/* quorate's chart in this cluster.  A node may also run outside. */
	struct kube_node node;
	bool has_chart, node_ready;
	/* To the node's Secrets.  If it is unknown, mesh.unseen says why. */
	enum kubectl_access access;

	/* What the CA publishes.  The view is the session's.  If it is NULL,
	 * the CA could not be read, and the other two mean nothing. */
	const struct ca_view *view;
	struct buf roots, crls; /* PEM */

	struct mesh_namespaces namespaces;
	struct namespace_names selected; /* only if the node has selectors */
	struct map_copies root_maps, crl_maps;
	struct pem_object root_bundle, serving;
	struct class_defaults class_defaults;
	struct envoy_filters envoy_filters; /* those of all namespaces */
	struct mesh_configs remote_configs; /* only in a remote */

	/* Only notes depend on these, so mesh.unseen omits a failure. */
	struct peer_authentications peer_authentications;
	struct destination_rules destination_rules;

	/* The session's; NULL: the CA could not be read. */
	const struct node_status *status;
	json_t *stranded;   /* as stranded_find() gives them */
	json_t *blocks;     /* the answer of GET /v1/blocks */
	json_t *unrenewed;  /* as unrenewed_add() does */
	json_t *held_rules; /* as others_held_rules() does */
	json_t *domains;    /* `federation` of the node's status */
	struct namespace_names federating; /* have proxies that trust them */
	/* Read only if facts_may_federate. */
	struct authorization_policies policies;
	struct service_entries service_entries;
};

/* May a proxy that this cluster configures trust federated domains?  A remote
 * cluster's pods are not seen, so they count as labeled.  ns NULL: in any. */
bool facts_may_federate(const struct facts *f, const char *ns);

/* Only reads.  It fails if Istio's Deployments cannot be listed, because then
 * the context or the log-in is probably wrong.  Free f after an error too.
 * It opens the command's session, unless that is open. */
enum code facts_read(struct facts *f, struct cli_args *a, const char *context,
    struct err *e) MUST_CHECK;
void facts_free(struct facts *f);

#endif
