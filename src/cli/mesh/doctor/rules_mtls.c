/* Rules for ports that accept plain text, which has no identity for a CRL or a
 * deny rule to refuse.  The findings are notes: a mesh may need such ports, and
 * scripts rely on its exit status. */
#include <string.h>

#include "cli/mesh/doctor/rules_parts.h"

#define CONSEQUENCE ", so a revoked workload can still connect in plain text."

/* Of several policies without a selector, Istio uses the oldest. */
static const struct peer_authentication *mesh_default(const struct exam *x)
{
	const struct peer_authentication *oldest = NULL;

	KUBE_EACH(policy, x->f->peer_authentications) {
		if (policy->has_selector ||
		    strcmp(policy->meta.ns, root_of(x)) != 0)
			continue;
		if (oldest == NULL ||
		    strcmp(policy->meta.created, oldest->meta.created) < 0)
			oldest = policy;
	}
	return oldest;
}

void mtls_check(struct exam *x)
{
	static const struct check unread = {"plain-text", SEVERITY_NOTE,
	    ENFORCED_YES, false, "Get the permission to list them."};
	static const struct check lax = {"plain-text", SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "Once every client has a proxy, set the mode STRICT, as in step 3 "
	    "of docs/tutorials/istio.md."};
	const struct peer_authentication *base = mesh_default(x);

	if (x->m->istiods.n == 0)
		return;
	if (!x->f->peer_authentications.read)
		findings_find(x->r, NULL, &unread,
		    "PeerAuthentications could not be read, so it is not known "
		    "whether a revoked workload can connect in plain text.");
	else if (x->root_unseen || base == NULL || base->mode != MTLS_STRICT)
		findings_find(x->r, NULL, &lax,
		    "istiod sees no PeerAuthentication in %s that requires "
		    "mTLS of the whole mesh" CONSEQUENCE,
		    root_of(x));
	KUBE_EACH(policy, x->f->peer_authentications) {
		if (policy != base &&
		    (policy->mode == MTLS_LAX || policy->has_lax_port))
			findings_find(x->r, NULL, &lax,
			    "The PeerAuthentication %s/%s does not require "
			    "mTLS" CONSEQUENCE,
			    policy->meta.ns, policy->meta.name);
	}
}
