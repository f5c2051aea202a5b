/* post.h -- POST to one address that is no node's: a witness of the log, a
 * SIEM.  A struct post belongs to one thread at a time. */
#ifndef QUORATE_CLIENT_POST_H
#define QUORATE_CLIENT_POST_H

#include <stdatomic.h>

#include "base/url.h"

struct post_options {
	struct url url;
	const char *below; /* a last part of its path; or NULL */
	struct span roots; /* PEM, for https */
	unsigned answer_ms;
	/* Borrowed until post_close; each may be NULL. */
	const char *authorization; /* the header's value */
	const atomic_bool
	    *give_up; /* once set, it waits half a second at most */
};

struct post;
enum code post_open(
    struct post **out, const struct post_options *o, struct err *e) MUST_CHECK;
void post_close(struct post *p); /* NULL is fine */

struct post_answer {
	int status;
	struct span body; /* until the next call */
};
/* E_OK: it answered, with whatever status.  E_UNAVAILABLE: it did not.  The
 * connection is kept, and the body may arrive twice where that breaks. */
enum code post_send(struct post *p, const char *type, struct span body,
    struct post_answer *out, struct err *e) MUST_CHECK;

#endif
