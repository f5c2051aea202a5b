/* remotes.h -- The other clusters whose API servers this node may read
 * (kubernetes.remote_clusters), and whether that access works.  They are
 * started before the front and freed after it, so any thread may use them. */
#ifndef QUORATE_NODE_KUBE_REMOTES_H
#define QUORATE_NODE_KUBE_REMOTES_H

#include "front/front.h"
#include "kube/remote.h"

struct node;

/* After the process is confined, because it starts threads. */
enum code remotes_start(struct node *n, struct err *e) MUST_CHECK;
void remotes_stop(struct node *n); /* answers every question */
void remotes_free(struct node *n);

/* Whom to ask about a request from another cluster.  Any thread.
 * Errors: always E_UNAVAILABLE, because another node may be able to answer. */
enum code remotes_choose(struct node *n, const struct front_neighbour *of,
    struct remote **out, struct err *e) MUST_CHECK;

/* E_UNAVAILABLE: it is one of them, and its kubeconfig is not known to lead
 * there.  On the node loop, with a view. */
enum code remotes_check(
    struct node *n, const char *cluster, struct err *e) MUST_CHECK;

size_t remotes_count(const struct node *n);
/* The alarm for one of them; false: there is none.  On the node loop. */
bool remotes_alarm(const struct node *n, size_t i, char *out, size_t size);
size_t remotes_failing(const struct node *n); /* how many have that alarm */

#endif
