/* suspension.h -- A suspended node as JSON (docs/reference/http-api.md). */
#ifndef QUORATE_JSON_SUSPENSION_H
#define QUORATE_JSON_SUSPENSION_H

#include <jansson.h>

#include "ca/ca.h"

/* The member `suspended` of a status.  v may be NULL. */
json_t *json_suspensions(
    const struct ca_view *v, const struct suspensions *all, uint64_t now_s);

/* The row of `suspended` in that status that has the issuer or node; or NULL.
 */
const json_t *json_suspension_of_issuer(
    const json_t *status, const char *key_id);
const json_t *json_suspension_of_node(const json_t *status, uint64_t node);

#endif
