/* balancer.h -- Keeps reading a Service of the pod's namespace, on a thread of
 * its own, so that a witness node can have one too. */
#ifndef QUORATE_KUBE_BALANCER_H
#define QUORATE_KUBE_BALANCER_H

#include <jansson.h>

#include "base/err.h"

struct balancer;

/* server, credentials: as in struct kube_config.  name is borrowed. */
enum code balancer_start(struct balancer **out, const char *server,
    const char *credentials, const char *name, struct err *e) MUST_CHECK;
void balancer_stop(struct balancer *b); /* NULL is fine */

/* The Service, if it was read since the last call; otherwise NULL.  The caller
 * drops it. */
json_t *balancer_take(struct balancer *b);

#endif
