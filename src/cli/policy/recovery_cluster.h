/* recovery_cluster.h -- Warns of a recovery cluster that has no node. */
#ifndef QUORATE_CLI_POLICY_RECOVERY_CLUSTER_H
#define QUORATE_CLI_POLICY_RECOVERY_CLUSTER_H

#include <stdio.h>

#include "ca/ca.h"

/* Warns if p names a cluster that has no node in v. */
void recovery_cluster_warn(
    FILE *f, const struct ca_view *v, const struct ca_policy *p);

#endif
