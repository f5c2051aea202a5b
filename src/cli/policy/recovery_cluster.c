#include "cli/policy/recovery_cluster.h"

void recovery_cluster_warn(
    FILE *f, const struct ca_view *v, const struct ca_policy *p)
{
	if (p->recovery_cluster.len == 0)
		return;
	for (size_t i = 0; i < v->nodes_n; i++)
		if (!v->nodes[i].removed &&
		    span_eq(v->nodes[i].cluster, p->recovery_cluster))
			return;
	(void)fprintf(f,
	    "Warning: the recovery cluster %.*s has no node, so every recover "
	    "--alone needs --force.\n",
	    SPAN_ARG(p->recovery_cluster));
}
