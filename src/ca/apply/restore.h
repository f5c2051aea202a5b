/* restore.h -- Removes a node whose volume is lost, and gives its issuers to a
 * new one (ADR 108).  Level 9. */
#ifndef QUORATE_CA_APPLY_RESTORE_H
#define QUORATE_CA_APPLY_RESTORE_H

#include "ca/ca.h"

/* The envelope's command, if that is its only one; otherwise NULL. */
const struct ca_restore *ca_restore_in(const struct ca_envelope *env);

/* The other voter, if that node is one of exactly two; otherwise 0. */
uint64_t ca_survivor_of(const struct ca_view *v, uint64_t lost);

/* Whether apply would admit the lost node and the survivor that r names.
 * Errors: those of the outcome, with its reason. */
enum code ca_restore_check_lost(const struct ca_view *v,
    const struct ca_restore *r, struct err *e) MUST_CHECK;
/* The same of a signed order that a survivor is to carry out.  It leaves the
 * chain value to apply, because the survivor's log may have entries that it
 * does not know to be committed. */
enum code ca_restore_check_order(const struct ca *ca, const struct ca_view *v,
    const struct ca_envelope *env, uint64_t now_ms, struct err *e) MUST_CHECK;

/* The highest number of a CRL that the issuer's node may sign without a quorum.
 * An heir begins above it. */
uint64_t ca_crl_ceiling(const struct ca_issuer *is, const struct ca_crl *c);

enum code restore_apply(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e) MUST_CHECK;

#endif
