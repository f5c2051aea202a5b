/* values.h -- The former and new values of what some commands change. */
#ifndef QUORATE_CLI_APPROVAL_VALUES_H
#define QUORATE_CLI_APPROVAL_VALUES_H

#include "cli/approval/checks.h"

/* As sentences, which are the session's.  NULL: they are not known. */
json_t *values_of(struct session *s, const struct checks *k);

#endif
