/* Rules for healthy workloads that proxies refuse because of an earlier
 * command: an issuer's revocation, or a block whose deny rule outlasts its
 * lift. */
#include <string.h>

#include "ca/model/scopes.h"
#include "cli/answers/block_row.h"
#include "cli/mesh/doctor/rules_parts.h"
#include "verdict/health.h"
#include "verdict/refusals.h"
#include "cli/certs/stranded.h"
#include "cli/answers/status_merge.h"

/* A pod of another cluster may have the same name. */
static bool is_here(const struct exam *x, const json_t *stranded)
{
	return !x->f->has_chart ||
	       row_has(stranded, "cluster", x->f->node.config.cluster);
}

static bool has_block(
    const struct exam *x, enum ca_revoke_by by, const char *what)
{
	return block_row_find(x->f->blocks,
	    &(struct ca_revoke){.by = by, .what = span_str(what)}, NULL);
}

static bool has_identity_block(const struct exam *x, const char *workload)
{
	const json_t *rows = blocks_of(x->f->blocks);

	for (size_t i = 0; i < json_array_size(rows); i++) {
		const char *what = block_row_at(rows, i).what;
		json_auto_t *name = workload_name(what);

		x->r->failed |= name == NULL;
		if (name != NULL &&
		    strcmp(json_string_value(name), workload) == 0 &&
		    has_block(x, CA_REVOKE_IDENTITY, what))
			return true;
	}
	return false;
}

/* A block of the pod alone does not stop the pod that replaces it. */
static bool is_blocked(const struct exam *x, const struct stranded_pod *pod)
{
	char scope[SCOPE_LEN + 1];

	(void)snprintf(scope, sizeof(scope), "%s/%s", pod->cluster, pod->ns);
	return has_block(x, CA_REVOKE_CLUSTER, pod->cluster) ||
	       has_block(x, CA_REVOKE_NAMESPACE, pod->ns) ||
	       has_block(x, CA_REVOKE_NAMESPACE, scope) ||
	       has_identity_block(x, pod->workload);
}

static void check_workload(struct exam *x, const struct workload *workload)
{
	static const struct check revoked = {"revoked-issuer", SEVERITY_PROBLEM,
	    ENFORCED_YES, false, "Restart the pods."};
	static const struct check blocked = {"revoked-issuer", SEVERITY_PROBLEM,
	    ENFORCED_YES, false,
	    "New pods would get no certificate, because of a block. `quorate "
	    "blocked` lists it."};
	const char *ns = workload->ns;
	const char *name = workload->name;
	const char *obstacle = mesh_restart_obstacle(workload);
	const json_t *row;
	size_t i, n = 0;
	bool lack_root = true, any_blocked = false;
	struct buf b = {0};

	json_array_foreach(x->f->stranded, i, row)
	{
		struct stranded_pod pod = stranded_pod_at(x->f->stranded, i);

		if (!is_here(x, row) || strcmp(pod.ns, ns) != 0 ||
		    !kube_texts_have(workload->pods, pod.pod))
			continue;
		n++;
		lack_root &= pod.lacks_root;
		any_blocked |= is_blocked(x, &pod);
	}
	if (n == 0)
		return;
	if (any_blocked)
		obstacle = "it is blocked";
	if (obstacle == NULL)
		mesh_restart_command(&b, x->m, workload);
	else
		mesh_command(&b, "# %q in %q: %s", name, ns, obstacle);
	findings_command(x->r,
	    findings_find(x->r, NULL, any_blocked ? &blocked : &revoked,
		lack_root
		    ? "%zu pod%s of %s in namespace %s may lack the active "
		      "root, and then cannot verify newer certificates."
		    : "Proxies refuse %zu pod%s of %s in namespace %s, whose "
		      "certificate is of a revoked or suspended issuer, or of "
		      "a dropped root.",
		n, n == 1 ? "" : "s", name, ns),
	    &b);
}

static void check_unrenewed(struct exam *x, const json_t *row)
{
	static const struct check unrenewed = {"cannot-renew", SEVERITY_NOTE,
	    ENFORCED_YES, false, "`quorate status` says why, and what to do."};
	size_t n = json_array_size(json_object_get(row, "workloads"));

	if (is_here(x, row))
		findings_find(x->r, NULL, &unrenewed,
		    "%zu workload%s of cluster %s may get no new certificates "
		    "since that cluster was changed or lost its node.",
		    n, n == 1 ? "" : "s", output_string(row, "cluster"));
}

void refused_check(struct exam *x)
{
	static const struct check held = {"deny-rule-held", SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "`quorate blocked` says until when, and how to end it sooner."};
	const json_t *row;
	size_t i;

	KUBE_EACH(workload, x->m->workloads)
		check_workload(x, workload);
	json_array_foreach(x->f->unrenewed, i, row) check_unrenewed(x, row);
	json_array_foreach(x->f->held_rules, i, row)
	{
		json_auto_t *target =
		    health_rule_target(held_rule_of(row).rule);

		x->r->failed |= target == NULL;
		if (target != NULL)
			findings_find(x->r, NULL, &held,
			    "The block of %s is lifted, but proxies refuse it "
			    "by "
			    "its deny rule, because %s.",
			    json_string_value(target), held_rule_of(row).why);
	}
}
