/* issuer_exts.h -- The optional extensions of an issuer certificate. */
#ifndef QUORATE_PKI_ISSUER_EXTS_H
#define QUORATE_PKI_ISSUER_EXTS_H

#include "pki/issuer_keys.h"

/* Appends the nameConstraints that the plan asks for, if any. */
void issuer_constraints_put(struct buf *b, const struct issuer_plan *p);

/* Appends the distributionPoint of the issuer with key_id:
 * CRL-URL/ca/ROOT-KEY-ID.crl or, with PKI_OWN_CRL, .../ROOT-KEY-ID/KEY-ID.crl
 */
void issuer_point_put(struct buf *b, const struct issuer_plan *p,
    const uint8_t root_id[CA_KEY_ID_LEN], const uint8_t key_id[CA_KEY_ID_LEN]);

/* Appends those of these extensions that the plan asks for:
 *   extKeyUsage             of a shared issuer
 *   cRLDistributionPoints   that point
 *   authorityInfoAccess     caIssuers AIA-URL/ca/ROOT-KEY-ID.cer
 *   certificatePolicies     the OIDs, without qualifiers
 * Errors: those of ca_issuer_exts_check. */
enum code issuer_exts_put(struct buf *b, const struct issuer_plan *p,
    const uint8_t root_id[CA_KEY_ID_LEN], const uint8_t key_id[CA_KEY_ID_LEN],
    struct err *e) MUST_CHECK;

#endif
