/* mesh.h -- what the API server of a cluster tells of its mesh: who signs for
 * it, and who asks whom.  Read through kubectl; nothing is written.
 *
 * Every text is the cluster's: escape or quote it before it is printed. */
#ifndef QUORATE_CLI_MESH_H
#define QUORATE_CLI_MESH_H

#include "cli/answers/yes_no.h"
#include "cli/kube/components.h"
#include "cli/kube/kubectl.h"

#define ISTIO_NS "istio-system" /* unless --istio-namespace says another */

struct mesh {
	struct kubectl kubectl; /* Istio's namespace */
	struct kube_pool pool;  /* owns all that was read */
	struct {
		struct mesh_istiod *v;
		size_t n;
	} istiods;
	struct {
		struct ztunnel *v;
		size_t n;
	} ztunnels; /* of all namespaces */
	struct {
		struct workload *v;
		size_t n;
	} workloads;
	/* Istio's names of the other clusters that istiod has a remote secret
	 * for.  They are remotes or other primaries. */
	struct kube_texts remote_secrets;
	bool is_remote; /* an istiod in another cluster serves this one */
	struct {
		const char *cluster; /* Istio's name for this one */
		/* Those that may serve it, with commas; or "*". */
		const char *primaries;
	} remote;          /* only if is_remote */
	bool has_pods;     /* false: workloads is empty because it is unseen */
	bool has_ztunnels; /* the same of ztunnels */
	bool has_remote_secrets; /* and of remote_secrets */
	bool plugged_in;  /* its operators gave istiod a CA: Secret cacerts */
	bool has_serving; /* there is a Secret istiod-tls */
	bool serving;     /* with a certificate */
	size_t machines;  /* of the mesh, outside the cluster */
	bool unreliable;  /* a read failed, and not for lack of permission */
	struct kube_texts unseen; /* what could not be read, and why */
};

/* What cannot be read is listed there.  E_NOTFOUND: there is no kubectl, or no
 * such context. */
enum code mesh_read(struct mesh *m, const char *context, const char *ns,
    struct err *e) MUST_CHECK;
void mesh_free(struct mesh *m);
/* An unseen thing more. */
void mesh_unseen(struct mesh *m, const char *what, const struct err *why);

/* In Istio's namespace.  Neither: it is unseen. */
struct yes_no mesh_has_secret(struct mesh *m, const char *name);
/* NULL: there is none of that revision. */
const struct mesh_istiod *mesh_istiod_of(
    const struct mesh *m, const char *revision);
/* Has any workload that root_map? */
bool mesh_mounts_roots(const struct mesh *m, const char *root_map);

#endif
