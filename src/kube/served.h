/* served.h -- which version of certificates.k8s.io has what a node uses: v1
 * since Kubernetes 1.37, and before it v1beta1 where that is switched on. */
#ifndef QUORATE_KUBE_SERVED_H
#define QUORATE_KUBE_SERVED_H

#include "kube/api.h"

struct served {
	/* Set by its owner: */
	struct api *api;
	void (*known)(void *arg); /* both versions were asked for */
	void *arg;
	/* Versions, literals; NULL: there is none, or it is not known yet. */
	const char *bundles; /* clustertrustbundles */
	const char *pods;    /* podcertificaterequests */
	/* Its own: */
	size_t next; /* version to ask for */
	bool asked;
	bool stale; /* the request under way predates served_again */
	bool assumed; /* known was called without the last version */
	uint64_t retry_ms;
	char why[360]; /* the last failure; "": it goes well */
};

/* To be called a few times a second. */
void served_tick(struct served *s, uint64_t now_ms);
void served_again(struct served *s); /* it may be another API server */

#endif
