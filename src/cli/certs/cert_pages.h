/* cert_pages.h -- Reads certificates from a node's log and journal, a page at a
 * time. */
#ifndef QUORATE_CLI_CERT_PAGES_H
#define QUORATE_CLI_CERT_PAGES_H

#include "cli/certs/cert_filter.h"
#include "cli/session/session.h"

/* Which, and how many. */
struct cert_pages {
	struct ca_select select;
	struct buf identity;               /* ends with a NUL; empty: any */
	struct span machine, pod, pod_uid; /* empty: any */
	bool back;                         /* the newest first */
	bool revocable, with_imported;
	struct cert_filter filter;
	uint64_t at, limit;
	char cursor[32]; /* of a search; empty: it begins at `at` */
	uint64_t pruned; /* as the last answer said */
	/* Without a limit, gets each page, which is then dropped: a million
	 * certificates would not fit in memory.  May be NULL. */
	enum code (*take)(void *arg, json_t *certs, struct err *e);
	void *arg;
	bool prints; /* take does, so no progress is shown */
};

/* Appends them to the array `all`.  *more: the limit left some out. */
enum code cert_pages_get(struct session *s, struct cert_pages *p, bool *more,
    json_t *all, struct err *e) MUST_CHECK;

#endif
