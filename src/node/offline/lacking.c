#include "node/offline/lacking.h"

#include <stdlib.h>

#include "node/core/node.h"

enum code lacking_rows(const struct node *n, const struct ca_crl *c,
    struct crl_rows *out, struct err *e)
{
	const struct crl_rows journaled = preview_of(n, c->issuer);
	struct crl_rows listed = {0};
	struct ca_offline_crl held;
	bool holds = offline_crls_find(n, c->issuer, &held);
	size_t kept = 0;
	enum code rc;

	*out = (struct crl_rows){0};
	if (c->dirty_index <= c->content_index && journaled.n == 0 && !holds)
		return E_OK;
	rc = ca_revoked_alive(n->ca, c->issuer, own_clock_steady_ms(n) / 1000,
	    &out->v, &out->n, e);
	if (rc == E_OK)
		rc = crl_rows_add(out, &journaled, e);
	if (rc == E_OK)
		rc = holds ? ca_crl_add_entries(n->ca, held.tbs, &listed, e)
			   : ca_crl_add_signed(n->ca, c, &listed, e);
	for (size_t i = 0; i < out->n && rc == E_OK; i++)
		if (crl_rows_find(&listed, out->v[i].serial) == NULL)
			out->v[kept++] = out->v[i];
	out->n = kept;
	free(listed.v);
	return rc;
}
