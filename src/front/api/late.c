/* late.c -- POST /v1/offline/certs: an operator submits a certificate from the
 * journal of a node that cannot merge it.  Apply checks it like any late
 * record.
 */
#include <stdlib.h>

#include "front/core/service.h"
#include "wire/wire.h"

struct submitted {
	struct exchange *x;
	struct ca_entry entry;
	struct wire_memory *mem;
};

static void submitted_free(struct submitted *s)
{
	wire_free(s->mem);
	free(s);
}

/* On the node loop's thread. */
static void on_applied(void *arg, const struct front_applied *r)
{
	struct submitted *s = arg;
	struct exchange *x = s->x;
	bool repeated = r->code == E_EXISTS ||
			(r->code == E_OK && r->outcome == CA_REPEATED);

	x->logged = repeated || r->index != 0;
	if (repeated || r->code == E_OK)
		x->rc = json_finish(x,
		    json_pack("{s:s, s:b}", "outcome",
			repeated ? "repeated" : "ok", "revoked",
			r->revoked > 0),
		    &x->err);
	else /* E_DENIED would say that the operator is refused */
		x->rc = err_set(&x->err,
		    r->code == E_DENIED ? E_CONFLICT : r->code, "%s", r->why);
	submitted_free(s);
	exchange_return(x);
}

enum code certs_submit(struct exchange *x, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	struct submitted *s = calloc(1, sizeof(*s));
	enum code rc;

	if (s == NULL)
		return err_nomem(e);
	rc = wire_entry_decode(buf_span(&x->http.body), &s->entry, &s->mem, e);
	/* The node would vouch for any other entry. */
	if (rc == E_OK &&
	    (s->entry.kind != CA_ISSUE || s->entry.u.issue.offline_ms == 0))
		rc = err_set(e, E_INVAL,
		    "the body is not a certificate that was issued offline");
	if (rc == E_OK &&
	    ca_view_issuer(x->view, s->entry.u.issue.issuer) == NULL)
		rc = err_set(e, E_CONFLICT,
		    "its issuer is not registered in this trust domain");
	if (rc != E_OK) {
		submitted_free(s);
		return rc;
	}
	s->x = x;
	x->later = true;
	ops->propose(ops->ctx, &s->entry, on_applied, s);
	return E_OK;
}
