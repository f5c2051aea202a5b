/* deny_lift.c -- A node signs a CRL only while its journal is merged, so a CRL
 * that was frozen after an index speaks for all that its node did before. */
#include "node/kube/deny_lift.h"

#include "ca/apply/offline.h"

/* NULL: no certificate in the mesh depends on this CRL's next edition.  None
 * outlives its issuer's last CRL. */
static const struct ca_issuer *issuer_of(
    const struct ca_view *v, const struct ca_crl *c, uint64_t now_ms)
{
	const struct ca_issuer *is = ca_view_issuer(v, c->issuer);

	return is != NULL && !ca_is_shared(is) && c->next_s >= now_ms / 1000 &&
		       ca_crl_goes_on(is, now_ms / 1000)
		   ? is
		   : NULL;
}

static enum deny_need need_of(const struct ca_crl *c, bool has_window,
    const struct deny_history *h, uint64_t published)
{
	bool touched = c->dirty_index >= h->revoked;

	if (c->content_index < h->revoked &&
	    (has_window || (touched && c->dirty_index <= h->lifted)))
		return DENY_NEEDED;
	/* An earlier revocation may have taken the same certificates. */
	return c->dirty_index > c->content_index || c->signed_index > published
		   ? DENY_KEPT
		   : DENY_NEEDLESS;
}

enum deny_need deny_lift_need(const struct ca_view *v,
    const struct deny_history *h, uint64_t published, uint64_t now_ms,
    const struct ca_issuer **waits)
{
	enum deny_need most = DENY_NEEDLESS;

	*waits = NULL;
	if (now_ms > h->revoked_ms + 1000ULL * (uint64_t)CA_CRL_LIFE_S)
		return most;
	for (size_t i = 0; i < v->crls_n; i++) {
		const struct ca_issuer *is = issuer_of(v, &v->crls[i], now_ms);
		enum deny_need need;

		if (is == NULL)
			continue;
		need = need_of(&v->crls[i],
		    ca_offline_window_s(v, is->node) != 0, h, published);
		if (need > most) {
			most = need;
			*waits = is;
		}
	}
	return most;
}

uint64_t deny_lift_merged(
    const struct ca_view *v, bool removed, uint64_t now_ms)
{
	uint64_t index = UINT64_MAX;

	for (size_t i = 0; i < v->crls_n; i++) {
		const struct ca_issuer *is = issuer_of(v, &v->crls[i], now_ms);
		const struct ca_node *node =
		    is == NULL ? NULL : ca_view_node(v, is->node);

		if (node != NULL && node->removed == removed &&
		    ca_offline_window_s(v, node->id) != 0 &&
		    v->crls[i].content_index < index)
			index = v->crls[i].content_index;
	}
	return index;
}
