/* mesh.h -- what the API server of a cluster tells of its mesh: who signs for
 * it, and who asks whom.  Read through kubectl; nothing is written.
 *
 * Every text is the cluster's: escape or quote it before it is printed.  A text
 * that is not known is "".  `istio_version` is "1.27.1", from the image's tag
 * or else from the chart; `version` is the chart's own, for helm --version.
 * `release` is "" if Helm did not install the object. */
#ifndef QUORATE_CLI_MESH_H
#define QUORATE_CLI_MESH_H

#include "cli/kube/kubectl.h"

#define ISTIO_NS "istio-system" /* unless --istio-namespace says another */

struct mesh {
	struct kubectl kubectl; /* Istio's namespace */
	/* One for each revision: {name, namespace, revision, account, release,
	 * version, istio_version, rolled_out: bool, env: {NAME: VALUE},
	 * template: of its pods, ca: bool, external: bool, cluster,
	 * trust_domain, ca_address}, and if they could be read, mesh: the text
	 * of its mesh configuration, and values: those of its injector.
	 * external: it may serve remote clusters.  ca_address is where the
	 * agents of new pods ask; "": its own CA, if it has one. */
	json_t *istiods;
	/* The DaemonSets of all namespaces: {name, namespace, revision,
	 * account, release, version, istio_version, rolled_out: bool, env,
	 * template, cluster, ca_address, crl: bool}. */
	json_t *ztunnels;
	/* Who has an Istio proxy: {namespace, name: "deployment/till",
	 * ca_address, ztunnel: bool, gateway: bool, revision, istio_version,
	 * cluster, gateway_class, env: a few variables}, and:
	 *   role          sidecar, router, waypoint, ztunnel or agentgateway
	 *   managed       bool: istiod made it for a Gateway
	 *   crl           bool: the proxy mounts CRLs, of the ConfigMap crl_map
	 *   crl_sub_path  bool: as a subPath, which is never updated
	 *   root_map      its roots' ConfigMap, or "ClusterTrustBundle/NAME"
	 *   audience      of its service-account token
	 *   pod_signer    of a pod certificate that it mounts
	 *   socket        bool: it mounts another SDS server's socket
	 * Pods that differ in any of these have separate rows, each with:
	 *   pods          their names
	 *   started       when the oldest was created, in RFC 3339
	 *   running       since when the oldest proxy runs; "": none does */
	json_t *workloads;
	/* Texts: Istio's names of the other clusters that istiod has a remote
	 * secret for.  They are remotes or other primaries. */
	json_t *remote_secrets;
	/* NULL unless an istiod in another cluster serves this one: {cluster,
	 * address, primaries}.  cluster: Istio's name for this one; primaries:
	 * for those that may serve it, with commas, or "*". */
	json_t *remote;
	bool has_pods;     /* false: workloads is empty because it is unseen */
	bool has_ztunnels; /* the same of ztunnels */
	bool has_remote_secrets; /* and of remote_secrets */
	bool plugged_in;  /* its operators gave istiod a CA: Secret cacerts */
	bool has_serving; /* there is a Secret istiod-tls */
	bool serving;     /* with a certificate */
	size_t machines;  /* of the mesh, outside the cluster */
	bool unreliable;  /* a read failed, and not for lack of permission */
	json_t *unseen;   /* texts: what could not be read, and why */
};

/* What cannot be read is listed there.  E_NOTFOUND: there is no kubectl, or no
 * such context. */
enum code mesh_read(struct mesh *m, const char *context, const char *ns,
    struct err *e) MUST_CHECK;
void mesh_free(struct mesh *m);
/* An unseen thing more. */
void mesh_unseen(struct mesh *m, const char *what, const struct err *why);
/* What `kubectl get` prints with these words, which end with --output=json and
 * NULL.  NULL: it is unseen, and listed as `what`.  The caller drops it. */
json_t *mesh_get(struct mesh *m, const char *what, const char *const *words);

#define MESH_VERSION(major, minor, patch)                                      \
	((major)*1000000U + (minor)*1000U + (patch))
/* The istio_version of a row as MESH_VERSION; 0: it is not known. */
unsigned mesh_version(const json_t *row);
unsigned mesh_version_of(const char *text);
/* A variable of a row's env; "". */
const char *mesh_env(const json_t *row, const char *name);
/* The same as a switch, which Istio reads with Go's strconv.ParseBool. */
bool mesh_env_is_on(const json_t *row, const char *name, bool otherwise);

#endif
