#include "node/kube/deny_lift.h"

static enum deny_need need_of(const struct deny_crl *one,
    const struct deny_history *h, uint64_t published)
{
	const struct ca_crl *c = one->crl;
	bool omits = c->content_index < h->revoked &&
		     c->dirty_index >= h->revoked &&
		     c->dirty_index <= h->lifted;

	if (omits || one->complete_upto < h->revoked)
		return DENY_NEEDED;
	/* An earlier revocation may have taken the same certificates. */
	return c->dirty_index > c->content_index || c->signed_index > published
		   ? DENY_KEPT
		   : DENY_NEEDLESS;
}

enum deny_need deny_lift_need(const struct deny_crls *all,
    const struct deny_history *h, uint64_t published, uint64_t now_ms,
    const struct deny_crl **waits)
{
	enum deny_need most = DENY_NEEDLESS;

	*waits = NULL;
	if (now_ms > h->revoked_ms + 1000ULL * (uint64_t)CA_CRL_LIFE_S)
		return most;
	for (size_t i = 0; i < all->n; i++) {
		enum deny_need need = need_of(&all->v[i], h, published);

		if (need > most) {
			most = need;
			*waits = &all->v[i];
		}
	}
	return most;
}

uint64_t deny_lift_merged(const struct deny_crls *all, bool removed)
{
	uint64_t index = UINT64_MAX;

	for (size_t i = 0; i < all->n; i++)
		if ((all->v[i].removed != 0) == removed &&
		    all->v[i].complete_upto < index)
			index = all->v[i].complete_upto;
	return index;
}
