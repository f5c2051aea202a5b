/* components.h -- Istio's components in a cluster, as typed values.
 *
 * The readers take any JSON.  Every text is the cluster's: escape or quote it
 * before it is printed.  A text that is not known is "", and never NULL.  Texts
 * borrow from the object and from the pool.  `istio_version` is "1.27.1", from
 * the image's tag or else from the chart. */
#ifndef QUORATE_CLI_KUBE_COMPONENTS_H
#define QUORATE_CLI_KUBE_COMPONENTS_H

#include "cli/kube/mesh_config.h"

/* How an istiod or a ztunnel was installed, which a change must repeat. */
struct mesh_chart {
	const char *release; /* "": Helm did not install it */
	const char *version; /* the chart's own, for helm --version */
	const char *istio_version, *ns, *revision;
};

/* The values of an istiod's injector: what new pods get. */
struct injector {
	bool read; /* false: they are unseen, or malformed */
	const char *tag, *cert_provider, *audience;
};

/* The Deployment of one revision. */
struct mesh_istiod {
	const char *name, *ns, *revision, *account, *cluster, *istio_version;
	struct mesh_chart chart;
	bool rolled_out;
	bool ca;          /* its own CA is on */
	bool external;    /* it may serve remote clusters */
	bool writes_crls; /* if its CA is on */
	bool uses_bundle; /* a ClusterTrustBundle has the roots */
	const char *cert_provider;
	const char *custom_hosts; /* with commas */
	/* Where the agents of new pods ask; "": its own CA, if it has one. */
	const char *ca_address;
	/* By its line alone, so that it is known even if `config` is malformed.
	 */
	const char *trust_domain;
	struct mesh_config config;
	struct injector injector;
};

/* A DaemonSet. */
struct ztunnel {
	const char *name, *ns, *account, *cluster, *istio_version;
	struct mesh_chart chart;
	bool rolled_out;
	bool uses_bundle;
	const char *ca_address, *crl_path;
};

enum proxy_role {
	PROXY_SIDECAR,
	PROXY_ROUTER,
	PROXY_WAYPOINT,
	PROXY_ZTUNNEL,
	PROXY_AGENTGATEWAY
};

/* What keeps `kubectl rollout restart` from restarting a workload.  All is
 * false unless mesh_read_controllers() has read it. */
struct controller {
	bool foreign;     /* it is no Deployment, StatefulSet or DaemonSet */
	bool of_gateway;  /* a Gateway owns it */
	bool of_operator; /* an object of another kind does */
	bool injected;    /* its pod template contains the CA address */
	bool paused;
	bool leaves_pods; /* by the strategy OnDelete, or a partition */
	bool recreates;   /* it stops all pods first */
};

/* Pods with an Istio proxy that have the same owner and settings. */
struct workload {
	const char *name; /* "deployment/till" */
	const char *ns, *revision, *cluster, *istio_version, *ca_address;
	enum proxy_role role;
	bool managed; /* istiod made it for a Gateway */
	const char *gateway_class;
	const char *trust_domain, *cert_provider;
	const char *root_map;   /* a ConfigMap, or "ClusterTrustBundle/NAME" */
	const char *crl_map;    /* the ConfigMap whose CRLs it mounts */
	bool crl_sub_path;      /* as a subPath, which is never updated */
	bool crl_disabled;      /* of an Envoy */
	const char *crl_path;   /* of a ztunnel */
	const char *audience;   /* of its service-account token */
	const char *pod_signer; /* of a pod certificate that it mounts */
	bool socket;            /* it mounts another SDS server's socket */
	bool proxyless;         /* its agent starts no Envoy */

	struct kube_texts pods; /* their names */
	const char *started;    /* when the oldest was created, in RFC 3339 */
	const char *running;    /* since when the oldest proxy runs; or "" */
	struct controller controller;
};

/* Leaves the settings unseen. */
struct mesh_istiod istiod_read(
    struct kube_pool *pool, const json_t *deployment);
/* The texts of its mesh configuration and of its injector's values; "" for one
 * that was not found. */
void istiod_read_settings(struct kube_pool *pool, struct mesh_istiod *istiod,
    const char *config, const char *values);
struct ztunnel ztunnel_read(struct kube_pool *pool, const json_t *daemon_set);

#define MESH_VERSION(major, minor, patch)                                      \
	((major)*1000000U + (minor)*1000U + (patch))
/* An istio_version as MESH_VERSION; 0: it is not known. */
unsigned mesh_version_of(const char *text);
/* "1.27.1" of the image "hub/proxyv2:1.27.1-distroless"; "" if its tag is no
 * version. */
const char *mesh_image_version(struct kube_pool *pool, const char *image);

#endif
