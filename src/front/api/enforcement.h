/* enforcement.h -- By which means this node enforces a revocation. */
#ifndef QUORATE_FRONT_API_ENFORCEMENT_H
#define QUORATE_FRONT_API_ENFORCEMENT_H

#include "front/core/service.h"

/* POST /v1/enforcement.  Blocks. */
http_handler enforcement_post;

/* The same answer for one certificate; JSON null if the node gives none.
 * It waits for the loop, so no read may be open. */
json_t *enforcement_of_cert(const struct exchange *x, const json_t *cert);

#endif
