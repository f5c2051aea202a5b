/* quota.h -- Reads why a ResourceQuota refuses a recovery pod.  The input is
 * limited by the size of an error's text. */
#ifndef QUORATE_CLI_RECOVERY_QUOTA_H
#define QUORATE_CLI_RECOVERY_QUOTA_H

#include <stdbool.h>

#include "base/err.h"

/* Is the pod refused only until the node's equal share of a quota is free?
 * Quotas come last in admission, so all other checks have passed.  A quota that
 * is already overdrawn would admit neither this pod nor the node's again. */
bool quota_needs_nodes_share(const struct err *refusal);

#endif
