/* unlogged.h -- Reads what the node of a local session has journaled and not
 * yet logged.  With a quorum, or from a node without a journal, the lists are
 * empty. */
#ifndef QUORATE_CLI_UNLOGGED_H
#define QUORATE_CLI_UNLOGGED_H

#include "cli/session/session.h"

/* Certificates as GET /v1/certs gives them, oldest first; the session owns
 * *out.  filter: "&NAME=VALUE" for each parameter.  At least the newest `most`
 * are among them. */
enum code unlogged_certs(struct session *s, struct span filter, uint64_t most,
    json_t **out, struct err *e) MUST_CHECK;

/* {entries, blocks} of GET /v1/offline/revocations; the session owns *out. */
enum code unlogged_revocations(
    struct session *s, json_t **out, struct err *e) MUST_CHECK;

#endif
