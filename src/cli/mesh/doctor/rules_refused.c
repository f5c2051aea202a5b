/* Rules for healthy workloads that proxies refuse because of an earlier
 * command: an issuer's revocation, or a block whose deny rule outlasts its
 * lift. */
#include <string.h>

#include "cli/mesh/doctor/rules_parts.h"
#include "verdict/health.h"
#include "cli/certs/stranded.h"
#include "cli/answers/status_merge.h"

/* A pod of another cluster may have the same name. */
static bool is_here(const struct exam *x, const json_t *stranded)
{
	return !x->f->has_chart ||
	       row_has(stranded, "cluster", x->f->node.config.cluster);
}

static void check_workload(struct exam *x, const struct workload *workload)
{
	static const struct check revoked = {"revoked-issuer", SEVERITY_PROBLEM,
	    ENFORCED_YES, false,
	    "Restart the pods, unless `quorate blocked` lists them or their "
	    "cluster."};
	const char *ns = workload->ns;
	const char *name = workload->name;
	const char *obstacle = mesh_restart_obstacle(workload);
	const json_t *row;
	size_t i, n = 0;
	bool lack_root = true;
	struct buf b = {0};

	json_array_foreach(x->f->stranded, i, row)
	{
		struct stranded_pod pod = stranded_pod_at(x->f->stranded, i);

		if (!is_here(x, row) || strcmp(pod.ns, ns) != 0 ||
		    !kube_texts_have(workload->pods, pod.pod))
			continue;
		n++;
		lack_root &= pod.lacks_root;
	}
	if (n == 0)
		return;
	if (obstacle == NULL)
		mesh_restart_command(&b, x->m, workload);
	else
		mesh_command(&b, "# %q in %q: %s", name, ns, obstacle);
	findings_command(x->r,
	    findings_find(x->r, NULL, &revoked,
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
