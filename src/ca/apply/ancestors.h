/* ancestors.h -- The descent of a logged certificate.  From level 10 the record
 * of a renewal has it, so that it outlasts the records of the ancestors.  Only
 * for src/ca. */
#ifndef QUORATE_CA_APPLY_ANCESTORS_H
#define QUORATE_CA_APPLY_ANCESTORS_H

#include "ca/internal.h"

/* It is empty below level 10.  An earlier record's is read from its ancestors,
 * as far as those are not pruned, and *read, unless NULL, grows by their
 * number. */
enum code ancestors_descent(const struct ca *ca, const struct record_row *row,
    struct descent *out, uint64_t *read, struct err *e) MUST_CHECK;
/* Gives a new row its descent, which lasts until the next call on ca.  The row
 * must have its issuer and parent.  *is_ended: as descent_is_ended. */
enum code ancestors_note(struct ca *ca, const struct ca_view *v,
    struct record_row *row, bool *is_ended, struct err *e) MUST_CHECK;
/* Sets *s to the selection that decides about this record.  A certificate
 * counts as one of each issuer in its descent, unless the selection begins at a
 * time, which a descent does not have. */
enum code ancestors_widen(const struct ca *ca, const struct record_row *row,
    struct ca_select *s, uint64_t *read, struct err *e) MUST_CHECK;

#endif
