/* mirror.h -- One object of an API server, which a watch keeps current for
 * another thread to read and to replace. */
#ifndef QUORATE_KUBE_MIRROR_H
#define QUORATE_KUBE_MIRROR_H

#include <jansson.h>

#include "base/buf.h"

struct api;
struct mirror;

struct mirror_state {
	uint64_t edition; /* grows whenever the object changes */
	bool known;       /* the copy follows the API server */
	bool unserved;    /* the API server has never had that kind */
	const char *late; /* why it follows only slowly; or NULL */
	char why[360];    /* why it does not, or why the last write failed */
};

/* collection: its path.  next: another mirror of the same API server, or NULL.
 * NULL: out of memory. */
struct mirror *mirror_new(
    const char *collection, struct span name, struct mirror *next);
/* Only this one, after its api is closed.  NULL is fine. */
void mirror_free(struct mirror *m);

/* On the api's thread, a few times a second, for m and those that follow it.
 * Call it with NULL between one api and the next. */
void mirror_tick(struct mirror *m, struct api *api);

/* Any thread.  Unless object is NULL, it gets a copy that the caller drops, or
 * NULL if the API server has none. */
void mirror_read(struct mirror *m, struct mirror_state *out, json_t **object);
/* Any thread.  One attempt: an object with a resourceVersion replaces that
 * version, and one without is created. */
void mirror_write(struct mirror *m, const json_t *object);

#endif
