/* get.h -- Downloads a file from a server that is no node, such as a CRL from
 * its distribution point.  It blocks.  Any thread. */
#ifndef QUORATE_CLIENT_GET_H
#define QUORATE_CLIENT_GET_H

#include <stdatomic.h>

#include "base/url.h"

#define GET_REDIRECTS_MAX 5

struct get_options {
	struct span roots; /* PEM, for https; may be empty */
	/* outside.crl_proxy, or NULL.  For http URLs only, it overrides the
	 * environment's proxy. */
	const char *proxy;
	/* Not NULL: the server's SPIFFE ID, checked in place of its name. */
	const char *spiffe_id;
	bool https_only;    /* also after a redirect */
	size_t body_max;    /* bytes */
	unsigned answer_ms; /* for each request, from start to last byte */
	/* Once set, it waits half a second at most.  May be NULL. */
	const atomic_bool *give_up;
};

/* Appends the body of a 200 response.  `url` is read as url_resolve does.
 * Errors: E_UNSUPPORTED, it is no http or https URL; E_UNAVAILABLE. */
enum code get_url(struct buf *out, struct span url, const struct get_options *o,
    struct err *e) MUST_CHECK;

#endif
