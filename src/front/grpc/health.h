/* health.h -- Readiness, for the gRPC services. */
#ifndef QUORATE_FRONT_GRPC_HEALTH_H
#define QUORATE_FRONT_GRPC_HEALTH_H

#include <stdbool.h>

struct grpc_call;

/* As /readyz. */
bool health_is_ready(const struct grpc_call *call);

#endif
