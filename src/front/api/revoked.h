/* revoked.h -- The member `revoked` of the API's CERT: when a certificate was
 * revoked, why, and by whom.  For a worker thread. */
#ifndef QUORATE_FRONT_API_REVOKED_H
#define QUORATE_FRONT_API_REVOKED_H

#include "ca/query/search.h"
#include "front/core/service.h"

/* index: of the certificate's record.  NULL: out of memory. */
json_t *revoked_json(const struct ca *ca, const struct ca_view *v,
    uint64_t index, const struct ca_issue *i,
    const struct issued_status *status);

/* Adds to a CERT the author of a revocation that the log lacks.  This reads the
 * whole journal, so lists do without it. */
void revoked_name_unlogged(json_t *cert, const struct exchange *x,
    const struct ca *ca, const uint8_t serial[CA_SERIAL_LEN]);

#endif
