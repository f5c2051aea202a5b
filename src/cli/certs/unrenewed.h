/* unrenewed.h -- The workloads whose certificates have not expired, but whose
 * cluster gets them no new ones since it was changed or has lost its node. */
#ifndef QUORATE_CLI_CERTS_UNRENEWED_H
#define QUORATE_CLI_CERTS_UNRENEWED_H

#include "cli/session/session.h"

/* Appends the rows of `unrenewed` (docs/reference/http-api.md).  *partial: it
 * could not read all certificates.
 * Errors: E_EXHAUSTED if it found none in a cluster, but could not read all. */
enum code unrenewed_add(struct session *s, const struct node_status *status,
    json_t *rows, bool *partial, struct err *e) MUST_CHECK;

#endif
