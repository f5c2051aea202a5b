/* well_formed.h -- The limits on the fields of a cluster, a node and a policy,
 * in a command and in the founding entry.  False: *out has the refusal. */
#ifndef QUORATE_CA_APPLY_WELL_FORMED_H
#define QUORATE_CA_APPLY_WELL_FORMED_H

#include "ca/internal.h"

/* v is NULL in the founding entry. */
bool well_formed_cluster(const struct ca_view *v, uint32_t level,
    const struct ca_cluster *c, struct ca_result *out);
bool well_formed_node(const struct ca_node *n, struct ca_result *out);
bool well_formed_policy(
    const struct ca_policy *p, size_t admins, struct ca_result *out);

#endif
