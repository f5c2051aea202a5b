/* superseded.h -- How long certificates may use a superseded corporate chain,
 * as far as trust entries tell (ADR 90).  ca/query/chains.h adds what the rest
 * of the log knows.  Times are Unix times.  Any thread. */
#ifndef QUORATE_CA_APPLY_SUPERSEDED_H
#define QUORATE_CA_APPLY_SUPERSEDED_H

#include "ca/ca.h"

/* After this, not even a node without a quorum hands out the chain. */
uint64_t superseded_offline_limit_ms(
    const struct ca_view *v, const struct ca_superseded *s);
/* When the last workload renews, if nodes without a quorum handed out the chain
 * until offline_ms. */
uint64_t superseded_workloads_end_s(
    const struct ca_superseded *s, uint64_t offline_ms);
/* When no istiod and no imported CA issues under the chain any more; or 0. */
uint64_t superseded_other_cas_end_s(
    const struct ca_view *v, const struct ca_superseded *s);
/* When the last long-lived certificate with the chain can expire; or 0. */
uint64_t superseded_long_lived_end_s(
    const struct ca_view *v, const struct ca_superseded *s);

/* From then on no certificate can use the chain.  It is never earlier than
 * ca_link_until_s, and a replay of trust entries gets the same answer. */
uint64_t superseded_unused_s(
    const struct ca_view *v, const struct ca_superseded *s);

#endif
