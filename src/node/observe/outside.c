#include "node/core/node.h"
#include "node/observe/bundle_poll.h"
#include "node/observe/crl_fetch.h"

#include "base/fs.h"
#include "base/log_event.h"
#include "base/text_file.h"
#include "pki/certfile.h"

#define ROOTS_MAX (4 * 1024 * 1024) /* bytes */
#define HEADER_MAX (16 * 1024)

static enum code read_header(const char *file, struct buf *out, struct err *e)
{
	enum code rc = text_file_read(file, HEADER_MAX, out, e);

	if (rc != E_OK)
		return rc;
	while (out->len > 0 && out->p[out->len - 1] <= ' ')
		out->len--;
	if (out->len == 0)
		return err_set(e, E_INVAL, "%s is empty", file);
	for (size_t i = 0; i < out->len; i++)
		if (out->p[i] < ' ' || out->p[i] > '~')
			return err_set(e, E_INVAL,
			    "%s: expected one line, such as Bearer TOKEN",
			    file);
	return buf_add_u8(out, 0) ? E_OK : err_nomem(e);
}

/* A file that is damaged in part still gives the roots before the damage: it is
 * the system's, and most nodes never use it. */
static enum code read_roots(const char *file, struct buf *out, struct err *e)
{
	struct certfile f = {0};
	enum code rc = certfile_read(&f, file, ROOTS_MAX, e);

	if (rc == E_OK)
		rc = certfile_pem(out, &f, CERTFILE_CERT, e);
	certfile_free(&f);
	if (rc != E_INVAL)
		return rc;
	log_event(EV_outside_roots_damaged, "why=\"%s\"", e->text);
	return fs_read(file, ROOTS_MAX, out, e);
}

enum code outside_read(struct node *n, struct err *e)
{
	const struct config *c = &n->datadir.config;
	enum code rc = read_roots(c->outside_roots, &n->outside.roots, e);

	if (rc != E_OK && rc != E_NOTFOUND) /* most nodes need none */
		return err_wrap(e, rc, "outside.roots");
	if (c->audit_authorization_file[0] == '\0')
		return E_OK;
	rc = read_header(
	    c->audit_authorization_file, &n->outside.authorization, e);
	return rc == E_OK ? rc : err_wrap(e, rc, "audit.authorization_file");
}

enum code outside_open(const struct node *n, struct post **out,
    struct post_options *o, struct err *e)
{
	o->roots = buf_span(&n->outside.roots);
	if (o->url.tls && o->roots.len == 0)
		return err_set(e, E_NOTFOUND,
		    "https needs CA certificates in outside.roots, but %s "
		    "was empty or missing when the node started",
		    n->datadir.config.outside_roots);
	return post_open(out, o, e);
}

enum code outside_start(struct node *n, struct err *e)
{
	enum code rc = witnesses_start(n, e);

	if (rc == E_OK)
		rc = crl_fetch_start(n, e);
	if (rc == E_OK)
		rc = bundle_poll_start(n, e);
	if (rc == E_OK)
		rc = trust_watch_start(n, e);
	return rc == E_OK ? sinks_start(n, e) : rc;
}

void outside_close(struct node *n)
{
	struct outside *o = &n->outside;

	for (size_t i = 0; i < OUTSIDE_ERRANDS; i++)
		errand_stop(&o->errands[i]);
	witnesses_free(o->witnesses);
	sinks_free(o->sinks);
	crl_fetch_free(o->crl_fetcher);
	bundle_poll_free(o->bundle_poller);
	pki_wipe(&o->authorization);
	buf_free(&o->roots);
}
