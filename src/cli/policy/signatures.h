/* signatures.h -- Warns about what follows from a number of signatures. */
#ifndef QUORATE_CLI_POLICY_SIGNATURES_H
#define QUORATE_CLI_POLICY_SIGNATURES_H

#include <stdio.h>

#include "ca/ca.h"

/* If several must sign, and no administrator is spare. */
void signatures_warn_no_spare(FILE *f, uint32_t signatures, size_t admins);
/* The same, if the change from `was` to `is` causes it. */
void signatures_warn_spare_gone(
    FILE *f, const struct ca_view *was, const struct ca_view *is);
/* Before p replaces the policy of v. */
void signatures_warn_lowered(
    FILE *f, const struct ca_view *v, const struct ca_policy *p);

#endif
