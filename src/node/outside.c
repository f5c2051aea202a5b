#include "node/internal.h"

#include "base/fs.h"

#define ROOTS_MAX (4 * 1024 * 1024) /* bytes */

enum code outside_read(struct node *n, struct err *e)
{
	const struct config *c = &n->datadir.config;
	enum code rc =
	    fs_read(c->outside_roots, ROOTS_MAX, &n->outside.roots, e);

	if (rc != E_OK && rc != E_NOTFOUND) /* most nodes need none */
		return err_wrap(e, rc, "outside.roots");
	return E_OK;
}

enum code outside_open(const struct node *n, struct post **out,
    struct post_options *o, struct err *e)
{
	o->roots = buf_span(&n->outside.roots);
	if (o->url.tls && o->roots.len == 0)
		return err_set(e, E_NOTFOUND,
		    "https needs outside.roots, and %s was empty or missing "
		    "when the node started",
		    n->datadir.config.outside_roots);
	return post_open(out, o, e);
}

enum code outside_start(struct node *n, struct err *e)
{
	return witnesses_start(n, e);
}

void outside_close(struct node *n)
{
	struct outside *o = &n->outside;

	for (size_t i = 0; i < OUTSIDE_ERRANDS; i++)
		errand_stop(&o->errands[i]);
	witnesses_free(o->witnesses);
	buf_free(&o->roots);
}
