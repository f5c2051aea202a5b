#include "front/grpc/sds_stores.h"

#include "pki/confine.h"
#include "wire/sds_spiffe.h"

/* Frees pem. */
static enum code add_store(
    struct buf *out, struct span trust_domain, struct buf *pem, struct err *e)
{
	enum code rc = buf_check(pem, e);

	if (rc == E_OK && pem->len > 0)
		rc = wire_sds_store_add(out, trust_domain, buf_span(pem), e);
	buf_free(pem);
	return rc;
}

enum code sds_stores_render(struct buf *out, const struct ca_view *v,
    struct span roots, struct span crls, uint64_t now_s, struct err *e)
{
	struct buf own = {0};
	enum code rc;

	/* The SPIFFE validator ignores the context's field `crl`. */
	buf_add_span(&own, roots);
	buf_add_span(&own, crls);
	rc = add_store(out, v->trust_domain, &own, e);
	for (size_t i = 0; rc == E_OK && i < v->bundles_n; i++) {
		const struct ca_bundle *b = &v->bundles[i];
		struct buf anchors = {0};
		struct err left_out; /* quorate doctor reports it */

		if (!confine_is_federated(v, b))
			continue;
		confine_bundle(&anchors, v, b, now_s, &left_out);
		rc = add_store(out, b->trust_domain, &anchors, e);
	}
	return rc;
}
