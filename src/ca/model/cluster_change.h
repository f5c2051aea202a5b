/* cluster_change.h -- Can a cluster's workloads go on after a change of its
 * settings?  No rule of the log depends on this. */
#ifndef QUORATE_CA_MODEL_CLUSTER_CHANGE_H
#define QUORATE_CA_MODEL_CLUSTER_CHANGE_H

#include "ca/model/types.h"

/* False: some namespace may be left out, or the cluster is removed. */
bool cluster_keeps_namespaces(
    const struct ca_cluster *had, const struct ca_cluster *has);
/* False: service-account tokens that it took may be refused.  The log does not
 * say which key, audience or issuer a token had. */
bool cluster_keeps_tokens(
    const struct ca_cluster *had, const struct ca_cluster *has);

#endif
