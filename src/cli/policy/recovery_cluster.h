/* recovery_cluster.h -- The option --recovery-cluster of `init`, `policy set`
 * and `apply`. */
#ifndef QUORATE_CLI_POLICY_RECOVERY_CLUSTER_H
#define QUORATE_CLI_POLICY_RECOVERY_CLUSTER_H

#include "ca/ca.h"
#include "cli/cli.h"

#define RECOVERY_CLUSTER "--recovery-cluster"
#define RECOVERY_CLUSTER_OPTION                                                \
	{                                                                      \
		RECOVERY_CLUSTER, "NAME",                                      \
		    "the only cluster in which recover --alone needs no "      \
		    "--force; none: any",                                      \
		    CLI_PLAIN                                                  \
	}

/* Leaves *name as it is if the option is not given.  Errors: E_INVAL. */
enum code recovery_cluster_take(
    const struct cli_args *a, struct span *name, struct err *e) MUST_CHECK;
/* Warns if p names a cluster that has no node in v. */
void recovery_cluster_warn(
    FILE *f, const struct ca_view *v, const struct ca_policy *p);

#endif
