/* gains.h -- Refuses a command that gives a node what its standing does not
 * allow (ADR 113).  Apply asks from level 10, and the command line at every
 * level.
 *
 * A replay of trust knows no suspensions.  So a suspension may make a trust
 * entry fail, but must never be what lets one pass. */
#ifndef QUORATE_CA_APPLY_GAINS_H
#define QUORATE_CA_APPLY_GAINS_H

#include "ca/ca.h"

/* False: out says why not. */
bool ca_gains_check(
    const struct ca_view *v, const struct ca_admin *c, struct ca_result *out);
/* The same for one node.  what: as in "it cannot get an issuer". */
bool ca_gain_check(const struct ca_view *v, uint64_t node, const char *what,
    struct ca_result *out);

#endif
