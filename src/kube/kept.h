/* kept.h -- one object that is to be as we say: written when that changes, and
 * again now and then, whoever has changed or deleted it.  Belongs to the thread
 * of its api. */
#ifndef QUORATE_KUBE_KEPT_H
#define QUORATE_KUBE_KEPT_H

#include "kube/api.h"
#include "kube/place.h"

#define KEPT_VERSION_MAX 64

struct kept {
	/* Set by its owner: */
	struct api *api;
	char path[PLACE_MAX];
	bool merges; /* body is a merge patch: the object is never created */
	/* Its own: */
	struct buf body;   /* empty: nothing is wanted yet */
	bool asked, there; /* there: as we said, or said before */
	uint64_t next_ms;
	char version[KEPT_VERSION_MAX]; /* after our last write */
	bool absent;                    /* by the last response */
	char why[400];                  /* the last refusal; "": it goes well */
};

/* JSON, copied. */
enum code kept_want(struct kept *k, struct span body, struct err *e) MUST_CHECK;
/* To be called a few times a second. */
void kept_tick(struct kept *k, uint64_t now_ms);
void kept_free(struct kept *k); /* wipes it */

#endif
