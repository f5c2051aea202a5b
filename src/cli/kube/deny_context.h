/* deny_context.h -- A cluster's deny policies through the operator's kubectl,
 * for when its node is down.  The chart's ConfigMap says where they are. */
#ifndef QUORATE_CLI_KUBE_DENY_CONTEXT_H
#define QUORATE_CLI_KUBE_DENY_CONTEXT_H

#include "cli/cli.h"
#include "deny/deny_policy.h"

struct deny_context {
	char cluster[CA_NAME_MAX + 1];
	/* Of its policies, for the one rule in b->accepted. */
	bool some_keep, some_lack;
};

/* Brings b->accepted to each policy of that context's cluster.  Errors:
 * E_UNSUPPORTED if deny rules are off there, E_EXHAUSTED, kubectl's. */
enum code deny_context_write(const struct cli_args *a, const char *context,
    const struct deny_blocks *b, struct deny_context *out,
    struct err *e) MUST_CHECK;

#endif
