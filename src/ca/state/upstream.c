/* upstream.c -- What a view says about the corporate CAs above its roots. */
#include <string.h>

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

struct span ca_view_upstream_crl(
    const struct ca_view *v, const struct ca_upstream *u, size_t i)
{
	for (size_t k = 0; i + 1 < u->certs_n && k < v->upstream_crls_n; k++)
		if (memcmp(v->upstream_crls[k].id, u->ids[i + 1], SHA256_LEN) ==
		    0)
			return v->upstream_crls[k].der;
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
