#include "node/offline/lacking.h"

#include <stdlib.h>

#include "node/core/node.h"

enum code lacking_if_unpublished(const struct node *n, const struct ca_crl *c,
    struct crl_rows *out, struct err *e)
{
	const struct crl_rows journaled = preview_of(n, c->issuer);
	enum code rc = ca_revoked_alive(n->ca, c->issuer,
	    own_clock_steady_ms(n) / 1000, &out->v, &out->n, e);

	return rc == E_OK ? crl_rows_add(out, &journaled, e) : rc;
}

/* held: the CRL to compare with; NULL: the log's. */
static enum code rows_missing(const struct node *n, const struct ca_crl *c,
    const struct ca_offline_crl *held, struct crl_rows *out, struct err *e)
{
	struct crl_rows listed = {0};
	size_t kept = 0;
	enum code rc;

	*out = (struct crl_rows){0};
	if (c->dirty_index <= c->content_index &&
	    preview_of(n, c->issuer).n == 0 && held == NULL)
		return E_OK;
	if ((rc = lacking_if_unpublished(n, c, out, e)) == E_OK)
		rc = held != NULL
			 ? ca_crl_add_entries(n->ca, held->tbs, &listed, e)
			 : ca_crl_add_signed(n->ca, c, &listed, e);
	for (size_t i = 0; i < out->n && rc == E_OK; i++)
		if (crl_rows_find(&listed, out->v[i].serial) == NULL)
			out->v[kept++] = out->v[i];
	out->n = kept;
	free(listed.v);
	return rc;
}

enum code lacking_rows(const struct node *n, const struct ca_crl *c,
    struct crl_rows *out, struct err *e)
{
	struct ca_offline_crl held;

	return rows_missing(n, c,
	    offline_crls_published(n, c->issuer, &held) ? &held : NULL, out, e);
}

enum code lacking_in_log(const struct node *n, const struct ca_crl *c,
    struct crl_rows *out, struct err *e)
{
	return rows_missing(n, c, NULL, out, e);
}
