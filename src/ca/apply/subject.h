/* subject.h -- What a strict profile allows besides host names: subject fields,
 * email addresses and key usages (ADR 74).  The front builds a record by these
 * rules, and the signer and apply check it by them. */
#ifndef QUORATE_CA_APPLY_SUBJECT_H
#define QUORATE_CA_APPLY_SUBJECT_H

#include "ca/ca.h"
#include "ca/model/subject.h"

/* Has it a setting that only a strict profile may have? */
bool ca_profile_needs_strict(const struct ca_profile *p);
uint32_t ca_profile_key_usages(const struct ca_profile *p); /* never 0 */
/* Those that a key of this kind can have. */
uint32_t ca_key_usages_of(uint32_t kind);

/* Appends the profile's fixed fields of that type, as lines. */
void ca_profile_add_fixed(
    struct buf *lines, const struct ca_profile *p, enum subject_type t);
/* Is the field fixed, or among those that a request may add? */
bool ca_profile_gives_field(
    const struct ca_profile *p, enum subject_type t, struct span value);
bool ca_profile_gives_email(const struct ca_profile *p, struct span address);

/* For apply: false, with the reason in out. */
bool subject_check_profile(
    const struct ca_view *v, const struct ca_profile *p, struct ca_result *out);
bool subject_check_issue(const struct ca_profile *p, const struct ca_issue *i,
    struct ca_result *out);
/* A renewal adds no field, except those that the profile fixes now. */
bool subject_is_renewed(const struct ca_profile *p, const struct ca_issue *had,
    const struct ca_issue *i);

#endif
