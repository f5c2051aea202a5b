/* endpoint.h -- What other trust domains know of our SPIFFE bundle endpoint. */
#ifndef QUORATE_CA_MODEL_ENDPOINT_H
#define QUORATE_CA_MODEL_ENDPOINT_H

/* The path of its SPIFFE ID.  That of every workload begins with /ns/. */
#define ENDPOINT_ID_PATH "/quorate/bundle-endpoint"
#define ENDPOINT_REFRESH_HINT_S 300
/* How long a root is published before its first use (SPIFFE Federation §4.1).
 */
#define ENDPOINT_ADVANCE_S (3ULL * ENDPOINT_REFRESH_HINT_S)

#endif
