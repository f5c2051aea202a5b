/* rules.h -- Judges the facts of a cluster.  Nothing here reads anything. */
#ifndef QUORATE_CLI_DOCTOR_RULES_H
#define QUORATE_CLI_DOCTOR_RULES_H

#include "cli/mesh/doctor/facts.h"
#include "cli/mesh/doctor/findings.h"

/* r was initialized.  E_NOMEM. */
enum code rules_apply(
    struct findings *r, const struct facts *f, struct err *e) MUST_CHECK;

#endif
