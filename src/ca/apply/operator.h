/* operator.h -- The rules of SetOperator, and of the operators in Genesis. */
#ifndef QUORATE_CA_APPLY_OPERATOR_H
#define QUORATE_CA_APPLY_OPERATOR_H

#include "ca/ca.h"

/* Is it well-formed at that feature level?  If not, `out` has the refusal. */
bool operator_check(
    uint32_t level, const struct ca_operator *o, struct ca_result *out);

/* An admin_fn. */
enum code operator_set(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e) MUST_CHECK;

#endif
