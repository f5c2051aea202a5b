/* key_place.h -- The declared places of root and operator keys.  No rule
 * depends on them, and nothing verifies them. */
#ifndef QUORATE_CA_APPLY_KEY_PLACE_H
#define QUORATE_CA_APPLY_KEY_PLACE_H

#include "ca/ca.h"

enum key_place ca_key_place_declared(const struct ca_view *v, struct span spki);

/* PLACE_UNKNOWN leaves an earlier declaration as it is. */
enum code key_place_put(struct ca *ca, struct span spki, enum key_place place,
    struct err *e) MUST_CHECK;
/* The same for the next root, if this checked bundle announces one. */
enum code key_place_put_next(
    struct ca *ca, const struct ca_bundle *b, struct err *e) MUST_CHECK;

#endif
