/* responder.h -- who answers OCSP for whom (docs/internals/adr/0052).  Each
 * node that issues shows a key in the log, and each issuer certifies all of
 * them, for as long as its leaves live: so its own node may be lost.  Pure. */
#ifndef QUORATE_CA_RESPONDER_H
#define QUORATE_CA_RESPONDER_H

#include "ca/ca.h"

/* That node's, by that issuer; by NULL: its key as it showed it.  NULL: there
 * is none. */
const struct ca_responder *ca_responder_of(
    const struct ca_view *v, uint64_t node, const struct ca_issuer *by);
/* Is a next one wanted at that time?  *out is then all of it but the signature.
 */
bool ca_responder_due(const struct ca_view *v, uint64_t node,
    const struct ca_issuer *by, uint64_t now_s, struct ca_responder *out);
/* May there be such a one, by who is trusted?  Asked by apply and by the
 * signer; else out says why not. */
bool ca_responder_check(const struct ca_crypto *c, const struct ca_view *v,
    const struct ca_responder *r, uint64_t now_s, struct ca_result *out);

/* What a signer signs with its log key: that the key is its own. */
#define CA_VOUCH_CONTEXT "quorate responder key v1" /* with its NUL */
#define CA_VOUCH_LEN (sizeof(CA_VOUCH_CONTEXT) + CA_P256_SPKI_LEN)
void ca_vouch_text(
    uint8_t out[CA_VOUCH_LEN], const uint8_t spki[CA_P256_SPKI_LEN]);

/* For how long nodes answer for that issuer without a quorum; 0: not at all.
 * by may be NULL. */
uint64_t ca_responder_window_s(
    const struct ca_view *v, const struct ca_issuer *by);

#endif
