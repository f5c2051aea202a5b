/* lost_issuers.h -- `recover --alone --revoke-issuers`: the order that removes
 * the other nodes also revokes their issuers. */
#ifndef QUORATE_CLI_RECOVERY_LOST_ISSUERS_H
#define QUORATE_CLI_RECOVERY_LOST_ISSUERS_H

#include "cli/recovery/lost.h"

#define REVOKE_ISSUERS "--revoke-issuers"

/* Prints what becomes of those issuers, unless an --approval decides that. */
void lost_issuers_tell(const struct lost *l);
/* As lost_order, with the revocations if the option asks for them. */
enum code lost_issuers_order(
    struct lost *l, const struct ca_node *stays, struct err *e) MUST_CHECK;

#endif
