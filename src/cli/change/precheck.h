/* precheck.h -- Refuses a change of trust that would cut off valid
 * certificates, before it is sent or put into an approval request (ADR 91). */
#ifndef QUORATE_CLI_SESSION_PRECHECK_H
#define QUORATE_CLI_SESSION_PRECHECK_H

#include "cli/session/session.h"
#include "pki/certfile.h"

/* Tries the commands on a copy of s->trust.  What --force overrides is a
 * warning, and so is what only ztunnel rejects if no node serves one.  Commands
 * that the nodes will refuse pass.  decided_on: the chain value of an approval
 * request, or empty.  Errors: E_CONFLICT, and those of a request.
 */
enum code precheck(struct session *s, const struct ca_admin *commands, size_t n,
    struct span decided_on, struct err *e) MUST_CHECK;

/* Appends the CRLs that a node publishes now.  A replay of trust has only those
 * that came with commands. */
enum code precheck_fetch_crls(
    struct session *s, struct certfile *out, struct err *e) MUST_CHECK;

#endif
