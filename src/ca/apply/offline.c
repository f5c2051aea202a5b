/* offline.c -- Each node's completeness statement and open interval. */
#include "ca/apply/offline.h"

#include "ca/internal.h"
#include "ca/model/heirs.h"

uint64_t ca_complete_ms(const struct ca_view *v, uint64_t node)
{
	uint64_t newest_s = 0;

	for (size_t i = 0; i < v->crls_n; i++) {
		const struct ca_crl *c = &v->crls[i];
		const struct ca_issuer *is = ca_view_issuer(v, c->issuer);

		if (c->number != 0 && is != NULL && is->node == node &&
		    c->this_s + CA_CRL_BACKDATE_S > newest_s)
			newest_s = c->this_s + CA_CRL_BACKDATE_S;
	}
	return newest_s != 0 ? newest_s * 1000
			     : ca_lost_statement(v, node).time_ms;
}

uint64_t ca_complete_index(const struct ca_view *v, uint64_t node)
{
	uint64_t index = ca_lost_statement(v, node).index;

	for (size_t i = 0; i < v->crls_n; i++) {
		const struct ca_crl *c = &v->crls[i];
		const struct ca_issuer *is = ca_view_issuer(v, c->issuer);

		if (is != NULL && is->node == node && c->content_index > index)
			index = c->content_index;
	}
	return index;
}

bool ca_complete_after(const struct ca_view *v, uint64_t node, uint64_t index)
{
	uint64_t complete_s = ca_complete_ms(v, node) / 1000;
	bool stated = false;

	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];
		const struct ca_crl *c = ca_view_crl(v, is->key_id);

		if (is->node != node)
			continue;
		if (is->state == CA_ISSUER_REVOKED &&
		    is->not_after_s >= complete_s)
			return false;
		stated = stated || (c != NULL && c->content_index > index);
	}
	return stated;
}

uint64_t ca_offline_window_s(const struct ca_view *v, uint64_t node)
{
	const struct ca_policy *p = &v->policy;
	uint64_t complete_ms = ca_complete_ms(v, node);

	if (complete_ms == 0)
		return 0;
	/* A node that has signed no CRL since may not know of the change. */
	if (complete_ms <= p->window_lowered_ms &&
	    p->window_before_s > p->offline_window_s)
		return p->window_before_s;
	return p->offline_window_s;
}

uint64_t ca_offline_until_ms(const struct ca_view *v, uint64_t node)
{
	uint64_t window_s = ca_offline_window_s(v, node);

	return window_s == 0 ? 0 : ca_complete_ms(v, node) + window_s * 1000;
}

uint64_t ca_widest_window_s(const struct ca_policy *p)
{
	return p->offline_window_s > p->window_before_s ? p->offline_window_s
							: p->window_before_s;
}

bool offline_was_allowed(const struct ca_policy *p)
{
	return ca_widest_window_s(p) != 0;
}

static bool signs_crls(const struct ca_view *v, uint64_t node, uint64_t now_s)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (v->issuers[i].node == node &&
		    ca_crl_goes_on(&v->issuers[i], now_s))
			return true;
	return false;
}

bool offline_may_have_journal(
    const struct ca_view *v, uint64_t node, uint64_t now_ms)
{
	return ca_offline_window_s(v, node) != 0 &&
	       signs_crls(v, ca_last_heir(v, node), now_ms / 1000);
}

const struct ca_node *offline_oldest(const struct ca_view *v, uint64_t now_ms)
{
	const struct ca_node *oldest = NULL;

	if (!offline_was_allowed(&v->policy))
		return NULL;
	for (size_t i = 0; i < v->nodes_n; i++) {
		const struct ca_node *n = &v->nodes[i];

		if (n->removed || !offline_may_have_journal(v, n->id, now_ms))
			continue;
		if (oldest == NULL ||
		    ca_complete_ms(v, n->id) < ca_complete_ms(v, oldest->id))
			oldest = n;
	}
	return oldest;
}

uint64_t offline_horizon_ms(const struct ca_view *v, uint64_t now_ms)
{
	uint64_t ms = now_ms;

	/* Whatever its window is now: operators may raise it again. */
	for (size_t i = 0; offline_was_allowed(&v->policy) && i < v->nodes_n;
	     i++) {
		uint64_t complete_ms = ca_complete_ms(v, v->nodes[i].id);

		if (!v->nodes[i].removed && complete_ms != 0 &&
		    complete_ms < ms)
			ms = complete_ms;
	}
	return ms;
}

bool offline_policy_check(const struct ca_policy *p, struct ca_result *out)
{
	if (p->offline_window_s == 0)
		return true;
	if (p->offline_window_s < CA_OFFLINE_WINDOW_MIN_S)
		return forbid(out, CA_BAD_FORMAT,
		    "the offline window must be 0, or at least one minute");
	return p->offline_window_s <= CA_LEAF_LIFE_MAX_S - p->ttl_max_s ||
	       forbid(out, CA_BAD_FORMAT,
		   "the offline window plus ttl_max must not exceed six days, "
		   "because no CRL is renewed without a quorum: with this "
		   "ttl_max, the window can be %llu s (%llu hours)",
		   (unsigned long long)(CA_LEAF_LIFE_MAX_S - p->ttl_max_s),
		   (unsigned long long)(CA_LEAF_LIFE_MAX_S - p->ttl_max_s) /
		       3600);
}

void offline_policy_follow(
    struct ca_policy *p, const struct ca_policy *was, uint64_t now_ms)
{
	p->window_before_s = was->window_before_s;
	p->window_lowered_ms = was->window_lowered_ms;
	if (p->offline_window_s >= was->offline_window_s)
		return;
	if (was->offline_window_s > p->window_before_s)
		p->window_before_s = was->offline_window_s;
	p->window_lowered_ms = now_ms;
}
