/* istiod_tls.h -- the Secret istiod-tls.  Somebody else creates it, of any
 * type, and may empty it again, as a GitOps sync does.  The node fills it, and
 * watches it to fill it again at once.  Belongs to the thread of its api. */
#ifndef QUORATE_KUBE_ISTIOD_TLS_H
#define QUORATE_KUBE_ISTIOD_TLS_H

#include "kube/kept.h"
#include "kube/watch.h"

struct istiod_tls {
	struct kept secret;
	struct watch watch;
	char ns[64];
	char secrets[100];           /* the path of that namespace's Secrets */
	char seen[KEPT_VERSION_MAX]; /* not yet compared with ours; "": none */
	uint64_t repaired_ms;        /* when the last repair began */
	bool needed;                 /* an earlier process has filled it */
	uint64_t pause_ms;           /* from then until the next may */
};

void istiod_tls_init(struct istiod_tls *t, struct api *api);
/* patch: a JSON merge patch, copied. */
enum code istiod_tls_want(struct istiod_tls *t, const char *ns,
    struct span patch, struct err *e) MUST_CHECK;
/* To be called a few times a second, while this node is to write. */
void istiod_tls_tick(struct istiod_tls *t, uint64_t now_ms);
/* Leaves the Secret alone until the next istiod_tls_want. */
void istiod_tls_withdraw(struct istiod_tls *t);
/* There is a patch, and the Secret is not known to be missing. */
bool istiod_tls_is_wanted(const struct istiod_tls *t);
/* Why the last write failed, and why changes are seen late; "": all is well. */
const char *istiod_tls_refusal(const struct istiod_tls *t);
const char *istiod_tls_alarm(const struct istiod_tls *t);
void istiod_tls_free(struct istiod_tls *t); /* after its api; wipes the key */

#endif
