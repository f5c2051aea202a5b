/* mesh_trust.h -- Reads the objects that hold a mesh's roots, its CRLs and
 * istiod's certificate, and who writes them, after mesh_read().  No private key
 * is read.  What cannot be read is listed in m->unseen.  All is the mesh's
 * pool's. */
#ifndef QUORATE_CLI_KUBE_MESH_TRUST_H
#define QUORATE_CLI_KUBE_MESH_TRUST_H

#include "cli/answers/yes_no.h"
#include "cli/kube/mesh_lists.h"

#define ROOT_MAP "istio-ca-root-cert"
#define CRL_MAP "istio-ca-crl"
#define ROOT_BUNDLE "istio.io:istiod-ca:root-cert"
/* The bundle as a workload's root_map names it. */
#define BUNDLE_SOURCE "ClusterTrustBundle/" ROOT_BUNDLE
#define CRL_DIRECTORY "/var/run/secrets/istio/crl"

/* ---- What they hold ---- */

struct pem_object {
	struct yes_no exists; /* neither: it could not be read */
	struct span pem;
	const char *created; /* only of a ConfigMap, in RFC 3339; or "" */
};

/* The ConfigMaps of one name in all namespaces. */
struct map_copies {
	json_t *by_ns; /* private; NULL: they could not be read */
};

struct map_copies mesh_read_root_maps(struct mesh *m);
struct map_copies mesh_read_crl_maps(struct mesh *m);
/* Equal texts usually have the same address. */
struct pem_object map_copy_in(struct map_copies maps, const char *ns);
/* It is empty if there is none. */
struct pem_object mesh_read_root_bundle(struct mesh *m);
/* The certificate in the Secret istiod-tls. */
struct pem_object mesh_read_serving(struct mesh *m);

/* Parses what kubectl prints of the ConfigMaps, one a line:
 *	NAMESPACE CREATED "TEXT"    a text, quoted as in JSON
 *	NAMESPACE CREATED 0         the last text that was quoted
 *	NAMESPACE CREATED 1         the one before that
 * A text that is not JSON becomes "?".  NULL: a line is malformed. */
json_t *map_copies_parse(struct span lines);

/* ---- Who writes them (mesh_writers.c) ---- */

/* When the node wrote the roots, in RFC 3339.  A time is "" if they are another
 * writer's, or could not be read. */
struct root_writes {
	json_t *by_ns; /* private */
	const char *bundle;
};

struct serving_writer {
	struct yes_no is_node;   /* neither: it could not be read */
	const char *certificate; /* cert-manager's, if not; or "" */
};

struct root_writes mesh_read_root_writes(struct mesh *m, bool bundle);
const char *root_written_in(const struct root_writes *w, const char *ns);
/* Has Istio's namespace CRLs that the node did not write? */
struct yes_no mesh_read_other_crls(struct mesh *m);
/* The namespaces that have a CRL_MAP. */
struct namespace_names mesh_list_crl_maps(struct mesh *m);
/* Of the Secret istiod-tls. */
struct serving_writer mesh_read_serving_writer(struct mesh *m);
/* Appends the PEM in the bundle, or in Istio's namespace. */
void mesh_read_roots(struct mesh *m, bool bundle, struct buf *pem);
/* Appends the DER of the CA in the Secret cacerts. */
void mesh_read_signer(struct mesh *m, struct buf *der);

#endif
