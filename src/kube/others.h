/* others.h -- whom workloads ask while their own cluster's node does not serve:
 * the other clusters' nodes, as endpoints of the same Service.
 *
 * They are said to serve and to be ending.  Kubernetes sends new connections to
 * such endpoints only while there is no ready one (kubernetes.io,
 * "EndpointSlices", conditions): the own node first, then the others, and
 * within a second. Belongs to the thread of its api. */
#ifndef QUORATE_KUBE_OTHERS_H
#define QUORATE_KUBE_OTHERS_H

#include "kube/api.h"
#include "kube/kube.h"

struct others;
/* credentials: of the Service's namespace. */
enum code others_open(struct others **out, struct api *api,
    const char *credentials, const struct kube_service *s,
    struct err *e) MUST_CHECK;
void others_close(struct others *o); /* after its api; NULL is fine */

/* Names and addresses, one a line, copied.  Names are looked up anew now and
 * then.  While that fails, their last addresses stay, also across a restart. */
enum code others_want(
    struct others *o, struct span hosts, struct err *e) MUST_CHECK;
/* To be called a few times a second, unless another node does it. */
void others_tick(struct others *o, uint64_t now_ms);
/* The last refusal, or a look-up that keeps failing; "": it goes well. */
const char *others_alarm(const struct others *o);

#endif
