/* shared_key.h -- This node's use of shared issuers (ca/apply/shared.h).  The
 * node sees their keys only encrypted, and hands those to its signer.  Owned by
 * the node loop. */
#ifndef QUORATE_NODE_CORE_SHARED_KEY_H
#define QUORATE_NODE_CORE_SHARED_KEY_H

#include "ca/ca.h"

struct node;

/* Stores the private half of a new wrapping key durably.  Any thread. */
enum code shared_key_keep(const struct node *n, const struct ca_wrapping *w,
    struct err *e) MUST_CHECK;
/* Has the signer open the key: from a share, from the first holder's copy or
 * from its own seed.  False: none has it. */
bool shared_key_open(struct node *n, const struct ca_issuer *is);
/* Can the signer sign with that issuer, its own or a shared one?  After a
 * start, this is what gives it a shared key again. */
bool shared_key_signs(struct node *n, const struct ca_issuer *is);
/* Replaces i->issuer if the request is for a long-lived profile.
 * E_UNAVAILABLE: no shared issuer can sign here now. */
enum code shared_key_choose(
    struct node *n, struct ca_issue *i, struct err *e) MUST_CHECK;

#endif
