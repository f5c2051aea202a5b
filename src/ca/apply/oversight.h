/* oversight.h -- Flags what the root key does alone, and each lowering of a
 * signature count, until administrators acknowledge it.  Level 8.
 * The reasons are in docs/internals/adr/0086-acknowledge-lone-actions.md.
 *
 * An administrator is *independent* of a flagged action if their key had the
 * role before that action, and before the oldest one that is still flagged.
 * The flag goes once two independent administrators have dealt with it; all
 * its signers together count as one.
 *
 * An acknowledgment changes no trust, so a replay of trust does not see it.
 * Only a node's own view says what is still flagged. */
#ifndef QUORATE_CA_OVERSIGHT_H
#define QUORATE_CA_OVERSIGHT_H

#include "ca/ca.h"

/* If nobody who is awaited is left, any administrator can clear a flag this
 * long after its since_ms. */
#define CA_OVERSIGHT_WAIT_MS (7ULL * 86400 * 1000)

/* Would this operator's acknowledgment count now?  f is one of v's. */
bool ca_flagged_awaits(const struct ca_view *v, const struct ca_flagged *f,
    const struct ca_operator *o);
/* What happened, as a clause: "a signature count was lowered". */
const char *ca_flagged_text(enum ca_flagged_kind kind);
/* Does p require fewer signatures than `was`, for any kind of change? */
bool ca_signatures_lowered(
    const struct ca_policy *was, const struct ca_policy *p);

/* For apply, after the commands of a trust entry have taken effect.  was: the
 * view before them. */
enum code oversight_watch(struct ca *ca, const struct ca_view *was,
    const struct ca_envelope *env, struct err *e) MUST_CHECK;
/* For ca_skip, before the entry is refused. */
enum code oversight_skip(struct ca *ca, struct err *e) MUST_CHECK;
/* The command CA_ADMIN_ACKNOWLEDGE, of an envelope that was admitted. */
enum code oversight_acknowledge(struct ca *ca, const struct ca_envelope *env,
    struct ca_result *out, struct err *e) MUST_CHECK;

#endif
