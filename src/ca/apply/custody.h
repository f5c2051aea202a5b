/* custody.h -- Level 8: the root key says to which public keys a shared
 * issuer's key may be encrypted (ADR 73).  That is a trust entry, so signers
 * know it from their own replay. */
#ifndef QUORATE_CA_APPLY_CUSTODY_H
#define QUORATE_CA_APPLY_CUSTODY_H

#include "ca/ca.h"

/* All zeroes if the log has none, which gives the rules of level 7. */
const struct ca_custody *ca_custody_of(
    const struct ca_view *v, const struct ca_issuer *is);
/* Is n an issuing member of a cluster that holds the key?  n may be NULL. */
bool ca_custody_names(const struct ca_custody *c, const struct ca_node *n);
/* And does it have a key for which a copy may be encrypted? */
bool ca_custody_reaches(const struct ca_custody *c, const struct ca_node *n);
/* A trusted holder that is not reached, as it was absent or suspended; or 0. */
uint64_t ca_custody_missed(const struct ca_view *v, const struct ca_custody *c);
/* That node's wrapping key, or NULL. */
const uint8_t *ca_custody_wrap(const struct ca_custody *c, uint64_t node);

/* A recovery key's ID is the start of its public key, and the end of `to`. */
#define CA_RECOVERY_ID_LEN 6
/* The `to` of the shares for its recovery key; 0: it has none.  Each key has
 * its own, so a copy for an earlier one does not count. */
uint64_t ca_custody_recovery(const struct ca_custody *c);
static inline bool ca_share_is_recovery(uint64_t to)
{
	return to > UINT32_MAX;
}
/* Has the current root named its recovery key? */
bool ca_custody_is_current(const struct ca_view *v, const struct ca_custody *c);

/* Appends what the root key signs.  False: memory is short. */
bool ca_custody_input(
    struct buf *out, struct span chain, const struct ca_custody *c);

/* ---- Inside src/ca ---- */

struct row;
void row_custody(struct row *r, void *row);
enum code custody_set(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *command, struct ca_result *out,
    struct err *e) MUST_CHECK;

#endif
