/* upstream.c -- What a view says about the corporate CAs above its roots. */
#include "ca/internal.h"

size_t ca_view_upstreams(
    const struct ca_view *v, const struct ca_upstream *out[2])
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);
	size_t n = 0;

	if (v->upstream.certs_n > 0)
		out[n++] = &v->upstream;
	if (b != NULL && b->upstream.certs_n > 0)
		out[n++] = &b->upstream;
	return n;
}

const struct ca_upstream *ca_view_upstream_like(
    const struct ca_view *v, const struct ca_upstream *u)
{
	const struct ca_upstream *all[2];
	size_t n = ca_view_upstreams(v, all);

	for (size_t i = 0; i < n; i++)
		if (ca_upstream_same_root(all[i], u))
			return all[i];
	return NULL;
}

struct span ca_view_upstream_crl(
    const struct ca_view *v, const struct ca_upstream *u, size_t i)
{
	for (size_t k = 0; k < v->links_n; k++)
		if (span_eq(v->links[k].cert, u->certs[i]))
			return v->links[k].crl;
	return SPAN_EMPTY;
}

const struct ca_upstream *ca_issuer_upstream(
    const struct ca_view *v, const struct ca_issuer *is)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);

	return is->under_last && b != NULL ? &b->upstream : &v->upstream;
}

uint64_t ca_issuer_end_s(const struct ca_view *v, const struct ca_issuer *is)
{
	const struct ca_upstream *u = ca_issuer_upstream(v, is);

	return u->certs_n > 0 && u->not_after_s < is->not_after_s
		   ? u->not_after_s
		   : is->not_after_s;
}
