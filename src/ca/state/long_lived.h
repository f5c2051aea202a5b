/* long_lived.h -- Finds the records of long-lived certificates.
 *
 * They are never pruned, and revocations, which search the log only as far back
 * as the policy's ttl_max, find them in indexes of their own: one for all of
 * them, and one for each pod or EST device.  Only for src/ca. */
#ifndef QUORATE_CA_LONG_LIVED_H
#define QUORATE_CA_LONG_LIVED_H

#include "ca/internal.h"

#define META_LONG_LIVED "long-lived" /* how many there are; absent: 0 */

/* The name under which CA_T_POD has them.  pod empty: all of them. */
void long_lived_name(uint8_t out[SHA256_LEN], struct span pod);
/* The first one from that index on; E_NOTFOUND. */
enum code long_lived_next(const struct ca *ca, struct span pod, uint64_t from,
    struct record_row *out, struct err *e) MUST_CHECK;
/* The first one that was logged at since_ms or later, and is recent enough to
 * have been unexpired more_s ago; E_NOTFOUND. */
enum code long_lived_first(const struct ca *ca, struct span pod,
    uint64_t since_ms, uint64_t more_s, struct record_row *out,
    struct err *e) MUST_CHECK;
/* Lowers *index to the first such record of that pod or device. */
enum code long_lived_reach_back(const struct ca *ca, struct span pod,
    uint64_t *index, struct err *e) MUST_CHECK;
/* Counts one more, so that no snapshot can pass one off as pruned. */
enum code long_lived_count(struct ca *ca, struct err *e) MUST_CHECK;
/* E_CORRUPT unless the state has counted that many. */
enum code long_lived_agree(
    const struct ca *ca, uint64_t found, struct err *e) MUST_CHECK;
/* The same with those that the index has. */
enum code long_lived_check(const struct ca *ca, struct err *e) MUST_CHECK;

#endif
