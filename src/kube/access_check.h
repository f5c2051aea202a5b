/* access_check.h -- Tests the access to another cluster's API server twice a
 * minute.  That access is needed only during an outage, which is too late to
 * learn that it is broken.  Belongs to the thread of its api. */
#ifndef QUORATE_KUBE_ACCESS_CHECK_H
#define QUORATE_KUBE_ACCESS_CHECK_H

#include "kube/token_keys.h"

/* Borrowed for the call that it is passed to. */
struct access_report {
	const char *problem; /* "": none was found */
	bool answered;       /* the rest is known */
	/* The API server's service-account keys, which tell which cluster it
	 * belongs to.  Empty: it does not serve them. */
	struct span jwks;
	bool may_review; /* TokenReviews may be created */
};
typedef void access_report_fn(void *arg, const struct access_report *r);

/* A service account that may request certificates for its machine's pods. */
struct agent_account {
	char ns[64], name[254];
};

struct access_check {
	/* Set by its owner: */
	struct api *api;
	const struct agent_account *agents; /* each must have a pod */
	size_t agents_n;
	access_report_fn *report; /* at the end of each check */
	void *arg;
	struct token_keys_demand demand;
	/* Its own: */
	bool running, may_review;
	size_t step;
	uint64_t next_ms;
	struct buf jwks;
};

/* To be called a few times a second. */
void access_check_tick(struct access_check *c, uint64_t now_ms);
void access_check_free(struct access_check *c); /* after its api is closed */

#endif
