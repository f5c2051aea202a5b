/* key_places.h -- Lists where each private key is kept, for the report and the
 * web UI.  A row is {kind, name, key_id, place, evidence}.  quorate verifies no
 * attestation, so the evidence is "declared", or "none" for an unknown place.
 * NULL: out of memory. */
#ifndef QUORATE_AUDIT_KEY_PLACES_H
#define QUORATE_AUDIT_KEY_PLACES_H

#include "json/json.h"

/* Any number that is no enum key_place is "unknown". */
const char *key_place_word(unsigned place);

/* The row of one root, also of one that v no longer trusts. */
json_t *key_places_root(
    const struct ca_view *v, const char *name, struct span cert);
/* What the log declares: roots, operators, and those issuers that belong to no
 * single node and had not expired at since_s. */
json_t *key_places_logged(const struct ca_view *v, uint64_t since_s);
/* What the nodes declare: their issuer keys and seal keys.  members: that field
 * of a node's status; may be NULL. */
json_t *key_places_of_nodes(const struct ca_view *v, const json_t *members);

#endif
