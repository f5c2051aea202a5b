/* revoke_block.h -- The part of `quorate revoke` that blocks a namespace or a
 * cluster from new certificates, or lifts such a block. */
#ifndef QUORATE_CLI_REVOKE_BLOCK_H
#define QUORATE_CLI_REVOKE_BLOCK_H

#include "ca/model/scopes.h"
#include "cli/session/session.h"

/* Do the options block a namespace or cluster, or lift such a block? */
bool revoke_block_given(const struct cli_args *a);
/* Errors: E_INVAL (usage). */
enum code revoke_block_usage(
    const struct cli_args *a, struct err *e) MUST_CHECK;

/* s->change->commands[0] is the command for a selection.  Adds its block as a
 * second command, or replaces it if nothing is to be revoked.  The commands
 * borrow from `text`.  Returns their number. */
size_t revoke_block_add(
    const struct cli_args *a, struct session *s, char text[SCOPE_LEN + 1]);

/* Prints "Namespace pay is blocked ..." or the like, without a period. */
void revoke_block_tell(FILE *f, const struct ca_admin *command);
/* Prints a line on the block that this selection would get. */
void revoke_block_tell_dry_run(FILE *f, const struct ca_select *many);
/* Warns about istiods that sign by themselves, which no block stops. */
void revoke_block_warn(struct session *s, const struct ca_select *many);
/* Such as "Namespace shop of cluster west". */
void revoke_block_tell_scope(FILE *f, const struct ca_revoke *r);

#endif
