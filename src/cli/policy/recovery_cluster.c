#include "cli/policy/recovery_cluster.h"

#include <string.h>

#include "ca/model/names.h"

enum code recovery_cluster_take(
    const struct cli_args *a, struct span *name, struct err *e)
{
	const char *v = cli_value(a, RECOVERY_CLUSTER);

	if (v == NULL)
		return E_OK;
	if (!name_is_label(span_str(v)))
		return cli_usage(
		    e, RECOVERY_CLUSTER ": give one cluster's name, or none");
	*name = strcmp(v, "none") == 0 ? SPAN_EMPTY : span_str(v);
	return E_OK;
}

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
