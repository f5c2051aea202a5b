/* address.h -- Reaches nodes that have moved, and gives them a SetAddress, with
 * or without a quorum (docs/internals/adr/0079). */
#ifndef QUORATE_CLI_SESSION_ADDRESS_H
#define QUORATE_CLI_SESSION_ADDRESS_H

#include "cli/session/session.h"

/* Has the session also ask at that host (may be empty) and port (0: those of
 * its servers).  From now on a server must have a node's API key, or a valid
 * certificate for one of the operator's servers, wherever it answers.  Without
 * a quorum the session enters local state. */
enum code address_connect(struct session *s, struct span host, uint32_t port,
    struct err *e) MUST_CHECK;

/* Does that node, and no other, answer at the first API address of `to`? */
enum code address_probe(const struct session *s, const struct ca_node *node,
    const struct ca_address *to, struct err *e) MUST_CHECK;

/* After address_connect: gives the command to every node in reach, waits for it
 * to commit if it can, and prints the outcome.  env: signed_msg, decoded.
 * orders: for the JSON of `quorate submit`; or NULL.
 * Errors: E_STALE if trust changed first; E_TIMEOUT; a node's refusal. */
enum code address_submit(struct cli_args *a, struct session *s,
    const struct ca_envelope *env, struct span signed_msg, json_t *orders,
    struct err *e) MUST_CHECK;
/* In place of that, for addresses that the log has already: has a majority
 * confirm it, and prints the outcome.  Errors: as session_confirm(). */
enum code address_confirm(struct cli_args *a, struct session *s,
    const struct ca_address *to, struct err *e) MUST_CHECK;

/* address_notes.c: what else may hold an address that the node gives up, as an
 * array of sentences.  NULL if memory is short. */
json_t *address_notes(const struct ca_view *v, const struct ca_address *to);

#endif
