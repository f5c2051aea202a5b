/* neighbours.h -- does the API server still take a token, and may an agent
 * speak for a pod?  Istio's ztunnel asks for the certificates of all pods on
 * its machine, and for those alone: the API server knows who runs there.
 * Belongs to the thread of its api. */
#ifndef QUORATE_KUBE_NEIGHBOURS_H
#define QUORATE_KUBE_NEIGHBOURS_H

#include "kube/api.h"
#include "kube/kube.h"

struct neighbour; /* one question */
/* Everything is copied; NULL if memory is short. */
struct neighbour *neighbour_new(
    const struct kube_neighbour *n, kube_found_fn *done, void *arg);
/* Calls done once, with its answer; n is gone then. */
void neighbour_ask(struct neighbour *n, struct api *api);
/* Calls done with E_UNAVAILABLE and that reason. */
void neighbour_fail(struct neighbour *n, const char *why);
/* The same, because the node stops. */
void neighbour_drop(struct neighbour *n);

#endif
