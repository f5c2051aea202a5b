/* unrenewed.h -- The workloads whose certificates are valid, but whose cluster
 * gets them no new ones since it was changed or has lost its node. */
#ifndef QUORATE_CLI_CERTS_UNRENEWED_H
#define QUORATE_CLI_CERTS_UNRENEWED_H

#include "cli/session/session.h"

/* Adds `unrenewed` to a GET /v1/status: [{cluster, cause, workloads,
 * until}...]. Adds to its `warnings` if a cluster may refuse its pods' tokens,
 * and no certificate shows otherwise. */
enum code unrenewed_add(
    struct session *s, json_t *status, struct err *e) MUST_CHECK;

#endif
