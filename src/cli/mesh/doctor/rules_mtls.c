/* Rules for ports that accept plain text, which has no identity for a CRL or a
 * deny rule to refuse.  The findings are notes: a mesh may need such ports, and
 * scripts rely on its exit status. */
#include <string.h>

#include "cli/mesh/doctor/rules_parts.h"

#define CONSEQUENCE ", so a revoked workload can still connect in plain text."

static const char *metadata(const json_t *policy, const char *member)
{
	return output_string(json_object_get(policy, "metadata"), member);
}

static json_t *spec(const json_t *policy, const char *member)
{
	return json_object_get(json_object_get(policy, "spec"), member);
}

/* Of several policies without a selector, Istio uses the oldest. */
static const json_t *mesh_default(const struct exam *x)
{
	const json_t *policy, *oldest = NULL;
	size_t i;

	json_array_foreach(x->f->peer_authentications, i, policy)
	{
		const json_t *labels =
		    json_object_get(spec(policy, "selector"), "matchLabels");

		if (json_object_size(labels) > 0 ||
		    strcmp(metadata(policy, "namespace"), root_of(x)) != 0)
			continue;
		if (oldest == NULL ||
		    strcmp(metadata(policy, "creationTimestamp"),
			metadata(oldest, "creationTimestamp")) < 0)
			oldest = policy;
	}
	return oldest;
}

/* Any other mode is STRICT, or inherited. */
static bool is_lax(const json_t *mtls)
{
	return row_has(mtls, "mode", "PERMISSIVE") ||
	       row_has(mtls, "mode", "DISABLE");
}

static bool makes_exception(const json_t *policy)
{
	json_t *ports = spec(policy, "portLevelMtls"), *mtls;
	const char *port;

	json_object_foreach(ports, port, mtls)
	{
		if (is_lax(mtls))
			return true;
	}
	return is_lax(spec(policy, "mtls"));
}

void mtls_check(struct exam *x)
{
	static const struct check unread = {"plain-text", SEVERITY_NOTE,
	    ENFORCED_YES, false, "Get the permission to list them."};
	static const struct check lax = {"plain-text", SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "Once every client has a proxy, set the mode STRICT, as in step 3 "
	    "of docs/tutorials/istio.md."};
	const json_t *policy, *base = mesh_default(x);
	size_t i;

	if (x->m->istiods.n == 0)
		return;
	if (x->f->peer_authentications == NULL)
		findings_find(x->r, NULL, &unread,
		    "PeerAuthentications could not be read, so it is not known "
		    "whether a revoked workload can connect in plain text.");
	else if (x->root_unseen ||
		 !row_has(spec(base, "mtls"), "mode", "STRICT"))
		findings_find(x->r, NULL, &lax,
		    "istiod sees no PeerAuthentication in %s that requires "
		    "mTLS of the whole mesh" CONSEQUENCE,
		    root_of(x));
	json_array_foreach(x->f->peer_authentications, i, policy)
	{
		if (policy != base && makes_exception(policy))
			findings_find(x->r, NULL, &lax,
			    "The PeerAuthentication %s/%s does not require "
			    "mTLS" CONSEQUENCE,
			    metadata(policy, "namespace"),
			    metadata(policy, "name"));
	}
}
