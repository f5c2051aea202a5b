/* unlisted.h -- Finds revocations that are logged, but that no CRL will list.
 */
#ifndef QUORATE_CLI_UNLISTED_H
#define QUORATE_CLI_UNLISTED_H

#include "cli/session/session.h"

/* After the revocation at that log index.  Errors: E_CONFLICT if it concerns an
 * issuer whose node was removed, so that no CRL will list it. */
enum code revoke_check_issuers(
    struct session *s, uint64_t index, struct err *e) MUST_CHECK;

#endif
