/* revoke_limits.h -- Cases in which a revocation would not do what the operator
 * expects, so that `quorate revoke` refuses it or says so. */
#ifndef QUORATE_CLI_REVOKE_LIMITS_H
#define QUORATE_CLI_REVOKE_LIMITS_H

#include "cli/session/session.h"

/* Errors: E_CONFLICT if ztunnel holds an unexpired certificate in that pod's
 * name, which the pod's neighbors share. */
enum code revoke_check_pod(
    struct session *s, struct span uid, struct err *e) MUST_CHECK;

/* Warns if a selection by issuer can miss renewals of VMs. */
void revoke_warn_of_vms(struct session *s, const struct ca_select *many);

#endif
