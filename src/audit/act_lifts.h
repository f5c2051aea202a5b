/* act_lifts.h -- What the rows of acts.h say about lifts that name their blocks
 * (ADR 105).  Any thread. */
#ifndef QUORATE_AUDIT_ACT_LIFTS_H
#define QUORATE_AUDIT_ACT_LIFTS_H

#include <jansson.h>

#include "ca/model/blocks.h"

/* Appends what its signers decide about the deny rule. */
void act_lifts_add_terms(struct buf *what, const struct ca_admin *lift);

/* The merge logs a lift before its block, whose row then has to say so.  This
 * gives the last row, the lift's, the IDs in "lifts". */
void act_lifts_note(json_t *rows, const struct ca_revoke *lift);
/* Does one of the rows lift the blocks of that envelope? */
bool act_lifts_precede(const json_t *rows, const struct ca_envelope *env);

#endif
