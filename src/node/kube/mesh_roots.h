/* mesh_roots.h -- Compares the roots that another program, such as istio-csr,
 * distributes in the node's cluster with those of the trust domain. */
#ifndef QUORATE_NODE_KUBE_MESH_ROOTS_H
#define QUORATE_NODE_KUBE_MESH_ROOTS_H

#include "kube/kube.h"

kube_judge_fn mesh_roots_judge; /* ctx: the node */

#endif
