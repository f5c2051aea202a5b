/* federation.h -- The federated trust domains in GET /v1/status. */
#ifndef QUORATE_FRONT_API_FEDERATION_H
#define QUORATE_FRONT_API_FEDERATION_H

#include "front/front.h"
#include "json/json.h"

/* v may be NULL. */
json_t *federation_json(const struct front_status *s, const struct ca_view *v);

#endif
