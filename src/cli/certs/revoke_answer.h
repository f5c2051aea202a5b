/* revoke_answer.h -- The first lines of `revoke` and `submit` after a
 * revocation: what is true now for its target, and the next step. */
#ifndef QUORATE_CLI_REVOKE_ANSWER_H
#define QUORATE_CLI_REVOKE_ANSWER_H

#include "cli/certs/revocation.h"

/* Did commands that were just sent name no unexpired certificate? */
bool revoke_answer_is_nobody(const struct revocation *r);
/* Does s->change->reach.enforcement have a cluster that will still accept it in
 * a few seconds? */
bool revoke_answer_is_bad(const struct session *s);
/* True: it has named a next step. */
bool revoke_answer_print(FILE *f, const struct revocation *r);

/* For a namespace or cluster that is revoked without --block. */
void revoke_answer_tell_unblocked(
    FILE *f, const struct ca_admin *commands, size_t n);

/* Before a lift: says so if its deny rule would stay.  Nothing for another
 * command. */
void revoke_answer_tell_outlasting(
    FILE *f, struct session *s, const struct ca_admin *command);
/* After a lift that the log has: if its namespace's block or its deny rule
 * still stops the workload, says so and returns true. */
bool revoke_answer_held(
    FILE *f, struct session *s, const struct ca_revoke *lift);

#endif
