/* hierarchy.h -- The CAs above the issuers, as GET /v1/status lists them. */
#ifndef QUORATE_FRONT_API_HIERARCHY_H
#define QUORATE_FRONT_API_HIERARCHY_H

#include "json/json.h"

/* For each root, its certificates from the top down.  The list is empty if v is
 * NULL or no root is under a corporate CA; NULL if memory is short. */
json_t *hierarchy_json(const struct ca_view *v);

#endif
