/* shared_alarms.h -- Alarms about the issuers of long-lived certificates. */
#ifndef QUORATE_NODE_OBSERVE_SHARED_ALARMS_H
#define QUORATE_NODE_OBSERVE_SHARED_ALARMS_H

#include "ca/ca.h"

/* Each returns whether there is one, and writes its text. */

/* Too few nodes have the key of that issuer, if it is shared, or no backup
 * would bring it back. */
bool shared_alarm_holders(const struct ca_view *v, const struct ca_issuer *is,
    uint64_t now_s, char *out, size_t size);
/* Long-lived profiles lack an issuer, or soon one that lasts long enough. */
bool shared_alarm_issuer(
    const struct ca_view *v, uint64_t now_s, char *out, size_t size);

#endif
