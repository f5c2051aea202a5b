/* facts.h -- Everything that `quorate doctor` reads, before it is judged.
 *
 * A JSON member is NULL if it could not be read; mesh.unseen then says why.
 * The rules must not take that for "there is none". */
#ifndef QUORATE_CLI_DOCTOR_FACTS_H
#define QUORATE_CLI_DOCTOR_FACTS_H

#include "ca/ca.h"
#include "cli/answers/node_status.h"
#include "cli/kube/kube_node.h"
#include "cli/kube/mesh.h"

#define ROOT_MAP "istio-ca-root-cert"
#define CRL_MAP "istio-ca-crl"
#define ROOT_BUNDLE "istio.io:istiod-ca:root-cert"
#define CLASS_LABEL "gateway.istio.io/defaults-for-class"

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

	json_t *namespaces; /* {NAME: labels} */
	json_t *ambient;    /* {NAME: true}: has a pod that opts in */
	json_t *selected;   /* {NAME: true}; NULL: the node has no selectors */
	/* {NAMESPACE: {text, created}}.  Equal texts are usually one value. */
	json_t *root_maps, *crl_maps;
	json_t *root_bundle;    /* the text of the ClusterTrustBundle */
	json_t *class_defaults; /* the ConfigMaps with CLASS_LABEL */
	json_t *envoy_filters;  /* those of all namespaces */
	json_t *serving;       /* the PEM in istiod-tls; JSON null: no Secret */
	json_t *remote_config; /* in a remote: Istio's ConfigMaps */

	/* Only notes depend on these, so mesh.unseen omits a failure. */
	json_t *peer_authentications, *destination_rules;

	/* The session's; NULL: the CA could not be read. */
	const struct node_status *status;
	json_t *stranded;   /* as stranded_find() gives them */
	json_t *unrenewed;  /* as unrenewed_add() does */
	json_t *held_rules; /* as others_held_rules() does */
	json_t *domains;    /* `federation` of the node's status */
	json_t *federating; /* {NAMESPACE: true}: has proxies that trust them */
	/* Read only if facts_may_federate. */
	json_t *policies, *service_entries;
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

/* Parses what kubectl prints of the ConfigMaps, one a line:
 *	NAMESPACE CREATED "TEXT"    a text, quoted as in JSON
 *	NAMESPACE CREATED 0         the last text that was quoted
 *	NAMESPACE CREATED 1         the one before that
 * A text that is not JSON becomes "?".  NULL: a line is malformed. */
json_t *facts_parse_maps(struct span lines);

#endif
