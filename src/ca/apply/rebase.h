/* rebase.h -- Lets signed commands take effect after trust changes that do not
 * concern them (docs/internals/adr/0085-approval-requests.md).  Level 8.
 *
 * The signers name the chain value on which they decided.  If trust has changed
 * since, the operator who submits the commands also signs the current value, so
 * the entry still vouches for the place of all trust entries before it. */
#ifndef QUORATE_CA_REBASE_H
#define QUORATE_CA_REBASE_H

#include "ca/ca.h"

/* The chain value after which these commands are meant to be applied. */
struct span ca_envelope_position(const struct ca_envelope *env);

/* The value that ca_envelope_position() must have in this view.  Borrows from
 * it. */
struct span ca_position_for(
    const struct ca_view *v, const struct ca_envelope *env);

/* What the submitter signs.  False: out of memory. */
bool ca_rebase_input(
    struct buf *out, const struct ca_envelope *env, struct span chain);

/* Could these commands be rebased on v, which is ca's view?
 * Errors: E_CONFLICT, which names the change that concerns them. */
enum code ca_rebase_check(const struct ca *ca, const struct ca_view *v,
    const struct ca_envelope *env, struct err *e) MUST_CHECK;

/* Supposed commands were decided on that chain value, which r borrows. */
void ca_replay_rebase(struct ca_replay *r, struct span decided_on);

/* For apply: refuses an envelope whose rebase is not valid. */
enum code rebase_check(const struct ca *ca, const struct ca_view *v,
    const struct ca_envelope *env, struct ca_result *out,
    struct err *e) MUST_CHECK;

/* For apply: the chain value on which the running commands were decided. */
struct span rebase_decided_on(const struct ca *ca, const struct ca_view *v);

#endif
