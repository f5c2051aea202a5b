/* suspension.h -- A suspended node as JSON (docs/reference/http-api.md). */
#ifndef QUORATE_JSON_SUSPENSION_H
#define QUORATE_JSON_SUSPENSION_H

#include <jansson.h>

#include "ca/ca.h"

/* The member `suspended` of a status.  v may be NULL. */
json_t *json_suspensions(
    const struct ca_view *v, const struct suspensions *all, uint64_t now_s);

#endif
