/* changed_clusters.h -- The member `changed_clusters` of GET /v1/status. */
#ifndef QUORATE_FRONT_API_CHANGED_CLUSTERS_H
#define QUORATE_FRONT_API_CHANGED_CLUSTERS_H

#include <jansson.h>

#include "front/front.h"

/* v may be NULL. */
json_t *changed_clusters_json(
    const struct front_status *s, const struct ca_view *v);

#endif
