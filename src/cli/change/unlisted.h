/* unlisted.h -- Finds revocations that are logged, but that no CRL will list.
 */
#ifndef QUORATE_CLI_UNLISTED_H
#define QUORATE_CLI_UNLISTED_H

#include "cli/session/session.h"

/* After the revocation at that log index.  earlier: it may have found
 * certificates revoked already.  Errors: E_CONFLICT if it concerns an issuer
 * whose node was removed, so that no CRL will list it. */
enum code revoke_check_issuers(
    struct session *s, uint64_t index, bool earlier, struct err *e) MUST_CHECK;

/* After an issuer's revocation, which reaches a node only through the log. */
void unlisted_warn_absent(struct session *s);
/* After a suspension, which also revokes what other nodes have renewed. */
void unlisted_warn_renewals(struct session *s);

#endif
