/* watch.h -- one collection of the API server, followed: first what there is,
 * then each change (kubernetes.io, "API concepts").  Only metadata is asked
 * for. Belongs to the thread of its api. */
#ifndef QUORATE_KUBE_WATCH_H
#define QUORATE_KUBE_WATCH_H

#include <jansson.h>

#include "kube/api.h"

#define WATCH_PAGE_MAX 1400
#define WATCH_DEAD                                                             \
	"watches of the API server deliver nothing, so changes are seen "      \
	"late; check that the proxy in front of it passes on streamed "        \
	"responses"

enum watch_state {
	WATCH_IDLE,    /* asks when it is time */
	WATCH_LISTING, /* what there is comes, in parts */
	WATCH_ON
};

struct watch {
	/* Set by its owner: */
	struct api *api;
	const char *path; /* of the collection; NULL: it waits */
	/* Only objects in which this field has that value; NULL: all. */
	const char *select, *value;
	bool whole; /* else only their metadata come */
	/* An object as it is now, or as it was when it went. */
	void (*seen)(void *arg, const json_t *object, bool gone);
	/* Since the last `begun`, all that there is was seen. */
	void (*begun)(void *arg);
	void (*listed)(void *arg);
	void *arg;
	/* Its own: */
	enum watch_state state;
	bool complete;    /* was there a whole list since the start? */
	char version[64]; /* changes come from there on; "": list first */
	char more[WATCH_PAGE_MAX]; /* from watch_next_page */
	struct buf line;           /* of an answer, as far as it came */
	uint64_t retry_ms;
	unsigned failures;
	uint64_t up_ms;    /* when the API server was last connected */
	uint64_t began_ms; /* of the list or stream under way */
	bool heard;        /* an event on this stream */
	unsigned quiet;    /* streams in a row without an event */
	unsigned lost;     /* streams in a row that did not work */
	uint64_t lost_ms;  /* when the first of those ended */
	bool dead;         /* that has lasted: only lists bring changes */
	char why[360]; /* the last failure; "": it goes well */
	bool unserved; /* the last list was answered with 404 */
};

/* To be called a few times a second. */
void watch_tick(struct watch *w, uint64_t now_ms);
void watch_free(struct watch *w);
/* For operators; "": it goes well. */
const char *watch_alarm(const struct watch *w);

/* A name in an object's metadata, which may go into a path; NULL: it is none
 * (RFC 1123, as Kubernetes has them). */
const char *watch_name(const json_t *object, const char *field);

/* What to append to a list's query to get its next page; "" after the last one.
 * Only this tells where a list ends, because any page can be empty.  False: the
 * response is not a list, or its token is too long. */
bool watch_next_page(const json_t *list, char out[WATCH_PAGE_MAX]) MUST_CHECK;

/* When to try again what has failed so often: 0.5 s, doubled up to 32 s. */
uint64_t watch_retry_at(uint64_t now_ms, unsigned failures);

#endif
