/* deny_context.h -- A cluster's deny policies through the operator's kubectl,
 * for when its node is down.  The chart's ConfigMap says where they are. */
#ifndef QUORATE_CLI_KUBE_DENY_CONTEXT_H
#define QUORATE_CLI_KUBE_DENY_CONTEXT_H

#include "cli/cli.h"
#include "json/deny_policy.h"

/* Adds b->accepted to each policy of that context's cluster.  `cluster` gets
 * its name, or "" if the chart cannot be read.  E_OK: the API server has the
 * rules. Errors: E_UNSUPPORTED if deny rules are off there, E_EXHAUSTED,
 * kubectl's. */
enum code deny_context_write(const struct cli_args *a, const char *context,
    const struct deny_blocks *b, char cluster[CA_NAME_MAX + 1],
    struct err *e) MUST_CHECK;

#endif
