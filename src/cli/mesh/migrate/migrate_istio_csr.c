/* Stops istio-csr, which reverts the roots for as long as it runs. */
#include "cli/mesh/migrate/migrate_plan.h"

bool istio_csr_runs(const struct plan *p)
{
	EACH_SITE(p, s)
	{
		if (s->istio_csrs.n > 0)
			return true;
	}
	return false;
}

bool istio_csr_may_run(const struct plan *p)
{
	EACH_SITE(p, s)
	{
		if (!s->istio_csrs.read)
			return true;
	}
	return istio_csr_runs(p);
}

/* A node that the profile covers fills an existing istiod-tls from step 3 on,
 * and then takes over the roots and CRLs. */
static bool takes_over_early(const struct plan *p, const struct site *s)
{
	const struct ca_profile *profile = plan_profile(p);
	bool primary = s == p->sites;

	if (profile == NULL || profile->doors != 0 || step_restarts.is_done(p))
		return false;
	if (!primary && !(s->has_chart && s->node.config.kubernetes_istiod))
		return false;
	if (s->istio_csrs.n == 0 && !(primary && p->certificate[0] != '\0'))
		return false;
	/* A cluster that is named and served has been through step 6. */
	return profile->clusters_n == 0 ||
	       (ca_profile_is_in(profile, span_str(s->name)) &&
		   !p->serves_ours);
}

bool istio_csr_review(const struct plan *p)
{
	EACH_SITE(p, s)
	{
		if (!s->istio_csrs.read) {
			plan_note(p,
			    "the steps depend on whether istio-csr runs in "
			    "context %s. Run the plan with the permission to "
			    "list Deployments in all namespaces",
			    s->context);
			return false;
		}
		if (takes_over_early(p, s)) {
			plan_note(p,
			    "the profile istiod covers cluster %s, so its node "
			    "would take over istiod-tls, the roots and the "
			    "CRLs while workloads still use the old CA. Limit "
			    "it to the clusters whose istiod already uses "
			    "quorate (quorate profile set istiod --cluster "
			    "NAME,...), or remove it if there are none",
			    s->name);
			return false;
		}
	}
	return true;
}

void istio_csr_stop_command(struct buf *b, const struct plan *p)
{
	EACH_SITE(p, s)
	{
		KUBE_EACH(one, s->istio_csrs) {
			plan_kubectl(b, s, one->ns);
			mesh_command(
			    b, "scale --replicas=0 deployment/%q", one->name);
			plan_kubectl(b, s, one->ns);
			mesh_command(b,
			    "wait --timeout=3m --for=delete pod --selector %q",
			    one->selector);
		}
	}
}
