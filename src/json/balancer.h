/* balancer.h -- Reads a load balancer's address from a Kubernetes Service. */
#ifndef QUORATE_JSON_BALANCER_H
#define QUORATE_JSON_BALANCER_H

#include <jansson.h>

#include "base/buf.h"

/* The IP address or host name in status.loadBalancer.ingress: `preferred` if it
 * is one of several, and otherwise the first.  NULL: none is assigned yet.
 * Borrows from service, and may be any text. */
const char *json_balancer_address(const json_t *service, struct span preferred);

/* How many IP addresses of one family it has.  k3s lists every machine of the
 * cluster. */
size_t json_balancer_count(const json_t *service);

#endif
