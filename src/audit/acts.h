/* acts.h -- what operators did, in words.  Any thread. */
#ifndef QUORATE_AUDIT_ACTS_H
#define QUORATE_AUDIT_ACTS_H

#include "json/json.h"

#define ACTS_UNCOUNTED UINT64_MAX

/* Onto rows {index, time, by, kind, name, what, ended} for each thing that
 * Genesis, an envelope or a change of members says; v knows who signed. Nothing
 * is verified.  revoked: so many certificates by it, or ACTS_UNCOUNTED. */
enum code acts_add(json_t *rows, const struct ca_view *v,
    const struct ca_trust_entry *t, uint64_t revoked, struct err *e) MUST_CHECK;
/* The commands of an envelope in one line. */
void acts_text(struct buf *out, const struct ca_envelope *env);

/* What a profile with doors allows, with "; " between its parts. */
void acts_door_profile(struct buf *out, const struct ca_profile *p);

#endif
