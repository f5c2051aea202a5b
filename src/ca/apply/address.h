/* address.h -- The rules of SetAddress, in the log and as a hint outside it
 * (docs/internals/adr/0079). */
#ifndef QUORATE_CA_APPLY_ADDRESS_H
#define QUORATE_CA_APPLY_ADDRESS_H

#include "ca/ca.h"

/* The command of an envelope that holds one SetAddress and nothing else;
 * otherwise NULL. */
const struct ca_address *ca_address_in(const struct ca_envelope *env);

/* The chain value that a SetAddress is signed on: that of the last trust entry
 * of another kind.  So the commands for several nodes commit in any order.
 * Borrows from v. */
struct span ca_address_base(const struct ca_view *v);

/* Would the log take these addresses at that time, if they were signed?
 * Errors: the code and reason of the refusal. */
enum code ca_address_check(const struct ca_view *v, const struct ca_address *a,
    uint64_t now_ms, struct err *e) MUST_CHECK;

/* May a node dial that address before the log has it?  The rules are those of
 * the log, except for the envelope's expiry and chain value: a node that was
 * down needs the hint later, and lacks the newest trust entries. */
enum code ca_address_hint_check(const struct ca *ca, const struct ca_view *v,
    const struct ca_envelope *env, uint64_t now_ms, struct err *e) MUST_CHECK;

/* An admin_fn. */
enum code address_set(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e) MUST_CHECK;

#endif
