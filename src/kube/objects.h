/* objects.h -- what a cluster needs to trust us, kept as it should be: in every
 * selected namespace the two ConfigMaps that Istio's sidecars mount,
 * istio-ca-root-cert, without which none starts, and istio-ca-crl, without
 * which none looks at revocation; and the ClusterTrustBundles that pods mount
 * by their signer. Belongs to the thread of its api. */
#ifndef QUORATE_KUBE_OBJECTS_H
#define QUORATE_KUBE_OBJECTS_H

#include "kube/api.h"
#include "kube/kube.h"

enum content { CONTENT_ROOTS, CONTENT_CRLS, CONTENTS };

struct objects;

enum code objects_open(
    struct objects **out, struct api *api, struct err *e) MUST_CHECK;
void objects_close(struct objects *o); /* after its api; NULL is fine */

/* Before the first objects_tick; without it there are no rules. */
void objects_select(struct objects *o, const struct kube_namespaces *rules);
/* Before the first objects_tick: Istio's objects are neither read nor written.
 */
void objects_protocols_only(struct objects *o);
/* Before the first objects_tick; without it the incumbent's roots are all taken
 * for another CA's. */
void objects_judge(struct objects *o, kube_judge_fn *judge, void *ctx);
/* What they are to hold from now on, PEM.  E_INVAL: an empty one would be worse
 * than none. */
enum code objects_want(struct objects *o, const struct span pem[CONTENTS],
    struct err *e) MUST_CHECK;
/* After objects_want.  While that is unconfirmed, what a node has written is
 * replaced only if it is known to be older. */
void objects_age(struct objects *o, const struct kube_age *age);
/* The version of certificates.k8s.io that has ClusterTrustBundles, a literal;
 * NULL: this cluster has none, and none are written.  Nothing at all is written
 * before the first call. */
void objects_bundles(struct objects *o, const char *version);
/* Nothing is written, and nothing behind, while another node does it. */
void objects_rest(struct objects *o, bool rests);
/* A mesh that had a CA before us keeps what that one wrote (incumbent.h), until
 * it is taken.  Is there one, as far as is known?  *roots: its, PEM. */
bool objects_incumbent(const struct objects *o, struct span *roots);
void objects_take(struct objects *o);
/* Does another CA vouch for ours?  Then a mesh that was its looks at no
 * revocation yet. */
void objects_moving(struct objects *o, bool moving);
/* To be called a few times a second, and after objects_want. */
void objects_tick(struct objects *o);
/* Were CRLs of ours found under another manager, also by an earlier process? */
bool objects_were_restored(const struct objects *o);
#define OBJECTS_RESTORED                                                       \
	"another program wrote the ConfigMaps istio-ca-root-cert; delete "     \
	"them if they were restored from a backup"
/* Is all as it is to be?  Namespaces that keep refusing what another one has
 * accepted do not count. */
bool objects_are_current(const struct objects *o);
/* Does every namespace that objects_lacking omits have the CRLs?  Unlike the
 * roots, that can be known without a quorum. */
bool objects_have_crls(const struct objects *o);
size_t objects_behind(const struct objects *o); /* how many are not */
/* Is something to be told to operators?  Then what. */
bool objects_alarm(const struct objects *o, char *why, size_t size);
/* Does that alarm only say that the mesh still has another CA? */
bool objects_await_migration(const struct objects *o);
/* The alarm about namespaces that keep refusing; "": there are none. */
void objects_refusals(const struct objects *o, char *why, size_t size);
/* Are the CRLs held back for the incumbent's sake? */
bool objects_withhold_crls(const struct objects *o);
/* Appends a line "NAMESPACE REASON" for each namespace that lacks that content
 * and is not waited for, or one line "* REASON" for the whole cluster.
 * docs/reference/http-api.md lists the reasons. */
void objects_lacking(
    const struct objects *o, enum content content, struct buf *names);
/* The namespace and *name of a ConfigMap that this node keeps, if possible one
 * with CRLs; NULL: there is none.  Valid until the next event. */
const char *objects_some_map(const struct objects *o, const char **name);

#endif
