/* thefts.h -- Keeps the records of ca/model/theft.h in one row of the state.
 * Below level 10 there are none. */
#ifndef QUORATE_CA_APPLY_THEFTS_H
#define QUORATE_CA_APPLY_THEFTS_H

#include "ca/ca.h"

/* Does that node's cluster have the key of this shared or delegated issuer, or
 * did it before the node was removed? */
bool theft_reaches(const struct ca_view *v, const struct ca_issuer *is,
    const struct ca_node *n);
/* The same for the stolen node and the exposed ones. */
bool theft_has_reached(
    const struct ca_view *v, const struct theft *t, const struct ca_issuer *is);

/* The record that a suspension of that node would get now. */
enum code theft_survey(const struct ca *ca, const struct ca_view *v,
    uint64_t node, struct theft *out, struct err *e) MUST_CHECK;
bool theft_is_recorded(const struct ca_view *v, uint64_t node);

/* Each follows the command of its name.  A node that is suspended again keeps
 * its record. */
enum code thefts_suspend(struct ca *ca, const struct ca_view *v,
    const struct ca_suspend *c, struct err *e) MUST_CHECK;
enum code thefts_lift(struct ca *ca, const struct ca_view *v,
    const struct ca_suspend *c, struct err *e) MUST_CHECK;

/* The command CA_ADMIN_DECLINE. */
enum code thefts_decline(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e) MUST_CHECK;

#endif
