#include "front/core/crl_state.h"

enum code crl_state_open(struct crl_state *s, struct exchange *x, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	enum code rc;

	s->logged = NULL;
	buf_init(&s->held);
	if (ops->held_crls != NULL)
		ops->held_crls(ops->ctx, &s->held);
	if ((rc = buf_check(&s->held, e)) != E_OK ||
	    (rc = read_open(&s->read, x, e)) != E_OK) {
		buf_free(&s->held);
		return rc;
	}
	if ((rc = ca_view_load(s->read.ca, &s->logged, e)) == E_OK)
		crl_overlay_make(&s->newest, s->logged, buf_span(&s->held));
	else
		crl_state_close(s);
	return rc;
}

void crl_state_close(struct crl_state *s)
{
	read_close(&s->read);
	ca_view_unref(s->logged);
	buf_free(&s->held);
}
