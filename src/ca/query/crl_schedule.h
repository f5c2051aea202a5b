/* crl_schedule.h -- When a corporate CA is late with its next CRL.  Pure. */
#ifndef QUORATE_CA_QUERY_CRL_SCHEDULE_H
#define QUORATE_CA_QUERY_CRL_SCHEDULE_H

#include "ca/model/upstream.h"

/* The Unix time from which c is an alarm; it is before c expires.  row: what
 * the log knows of the CRLs before it, or NULL. */
uint64_t crl_overdue_s(
    const struct ca_crl_facts *c, const struct ca_upstream_crl *row);

#endif
