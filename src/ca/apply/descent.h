/* descent.h -- The issuers of a certificate's ancestors (ADR 113).  Whoever
 * could sign an ancestor could get the certificate, so it is trusted no more
 * than those issuers are.  Pure.
 *
 * A descent is their key IDs, one after the other, without that of the
 * certificate's own issuer.  An ID of zeroes stands for every issuer. */
#ifndef QUORATE_CA_APPLY_DESCENT_H
#define QUORATE_CA_APPLY_DESCENT_H

#include "ca/ca.h"

#define DESCENT_MAX CA_LIST_MAX
/* The reason with which a certificate is revoked for its descent. */
#define DESCENT_REASON CA_REASON_PRIVILEGE_WITHDRAWN

/* Starts as {0}. */
struct descent {
	uint8_t issuers[DESCENT_MAX][CA_KEY_ID_LEN];
	size_t n;
};

struct span descent_span(const struct descent *d);
/* A full descent becomes that of every issuer, and so does any with NULL. */
void descent_add(struct descent *d, const uint8_t *key_id);

bool descent_has(struct span descent, const uint8_t key_id[CA_KEY_ID_LEN]);
/* Has it one of the issuers that the selection names? */
bool descent_is_selected(struct span descent, const struct ca_select *s);

/* Must a certificate of the issuer `own` be revoked for its descent?  It need
 * not if it is refused for as long as its ancestor is: its own issuer is
 * revoked, or belongs to the same suspended node. */
bool descent_is_ended(struct span descent, const uint8_t own[CA_KEY_ID_LEN],
    const struct ca_view *v, const struct suspensions *all);
/* Does the command end or suspend that issuer? */
bool descent_ends_at(const struct ca_view *v, const struct ca_admin *c,
    const struct ca_issuer *is);
/* Does it do so to an issuer of the descent? */
bool descent_ends_by(
    struct span descent, const struct ca_view *v, const struct ca_admin *c);
/* The issuers that these commands end or suspend, also expired ones.  False if
 * there is none.  If they are too many, *out names none, and so selects all. */
bool descent_select(struct ca_select *out, const struct ca_view *v,
    const struct ca_admin *commands, size_t n);

#endif
