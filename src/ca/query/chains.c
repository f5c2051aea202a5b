#include "ca/query/chains.h"

#include "ca/apply/offline.h"
#include "ca/apply/superseded.h"
#include "ca/query/crl_schedule.h"

static uint64_t earlier(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static uint64_t later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* ---- How long a superseded chain is in use ---- */

/* A node without a quorum hands out the chain that it knows. */
static uint64_t issued_offline_until_ms(
    const struct ca_view *v, const struct ca_superseded *s)
{
	uint64_t ms = earlier(v->merged_ms, superseded_offline_limit_ms(v, s));

	for (size_t i = 0; i < v->nodes_n; i++)
		if (ca_complete_ms(v, v->nodes[i].id) < s->changed_ms)
			ms = later(ms, ca_offline_until_ms(v, v->nodes[i].id));
	return ms;
}

uint64_t ca_superseded_renewed_s(
    const struct ca_view *v, const struct ca_superseded *s)
{
	return superseded_workloads_end_s(s, issued_offline_until_ms(v, s));
}

uint64_t ca_superseded_until_s(
    const struct ca_view *v, const struct ca_superseded *s)
{
	return later(
	    ca_superseded_renewed_s(v, s), superseded_other_cas_end_s(v, s));
}

uint64_t ca_link_until_s(
    const struct ca_view *v, const struct ca_crl_link *l, enum ca_audience who)
{
	const struct ca_superseded *s = l->superseded;

	if (s == NULL)
		return UINT64_MAX;
	if (who == CA_FOR_MESH)
		return ca_superseded_until_s(v, s);
	return later(
	    ca_superseded_until_s(v, s), superseded_long_lived_end_s(v, s));
}

/* ---- The CRLs to publish ---- */

/* rustls-webpki passes over another partition, but not over another key's
 * complete CRL.  Among those, a chain that it follows to the top comes first.
 */
enum { RANK_PARTITION, RANK_ANCHORED, RANK_OTHER, RANKS };

static int rank_of(const struct ca_crl_link *l)
{
	if (l->facts.partition.len > 0)
		return RANK_PARTITION;
	return l->anchors ? RANK_ANCHORED : RANK_OTHER;
}

static size_t add_once(struct span *list, size_t n, struct span crl)
{
	for (size_t i = 0; i < n; i++)
		if (list[i].p == crl.p)
			return n;
	list[n] = crl;
	return n + (crl.len > 0);
}

size_t ca_corporate_crls(const struct ca_view *v, uint64_t now_s,
    enum ca_audience who, struct span out[CA_CRL_LINKS_MAX])
{
	size_t n = 0;

	for (int rank = 0; rank < RANKS; rank++)
		for (size_t i = 0; i < v->links_n; i++)
			if (rank_of(&v->links[i]) == rank &&
			    now_s < ca_link_until_s(v, &v->links[i], who))
				n = add_once(out, n, v->links[i].crl);
	return n;
}

/* ---- The chain of a certificate ---- */

static bool is_revoked(const struct ca_view *v, const struct ca_upstream *u)
{
	for (size_t i = 0; i < v->links_n; i++)
		if (v->links[i].chain == u && v->links[i].facts.revoked)
			return true;
	return false;
}

static bool had_crl(const struct ca_view *v, const struct ca_superseded *s,
    const struct ca_upstream_crl *row)
{
	for (size_t i = 0; i < v->links_n; i++)
		if (v->links[i].superseded == s && v->links[i].row == row)
			return true;
	return false;
}

/* Does the root's chain need another CRL, and will this one still verify for as
 * long as a certificate lasts? */
static bool bridges(
    const struct ca_view *v, const struct ca_superseded *s, uint64_t now_s)
{
	const struct ca_upstream *u = &v->upstream;
	bool other_crl = false;

	for (size_t i = 0; i < v->links_n; i++) {
		const struct ca_crl_link *l = &v->links[i];

		if (l->superseded == s &&
		    (l->facts.revoked || l->large.size > 0 ||
			l->facts.next_s <= now_s ||
			crl_overdue_s(&l->facts, l->row) <= now_s))
			return false;
		other_crl |= l->current && !had_crl(v, s, l->row);
	}
	return other_crl && ca_upstream_same_root(&s->chain, u) &&
	       ca_upstream_anchors(u) && s->chain.changed_ms == u->changed_ms &&
	       s->chain.not_after_s > s->renewed_ms / 1000 &&
	       now_s + v->policy.ttl_max_s <= s->renewed_ms / 1000;
}

const struct ca_upstream *ca_chain_for_workloads(
    const struct ca_view *v, uint64_t now_ms)
{
	for (size_t i = 0; i < v->superseded_n; i++) {
		const struct ca_superseded *s = &v->superseded[i];

		if (s->changed_ms < s->settled_ms && now_ms < s->settled_ms &&
		    bridges(v, s, now_ms / 1000))
			return &s->chain;
	}
	return &v->upstream;
}

/* notBefore is in seconds, so within the second of a change it may be either.
 */
bool ca_chain_is_revoked(const struct ca_view *v, const struct ca_issue *i)
{
	const struct ca_issuer *is = ca_view_issuer(v, i->issuer);
	uint64_t issued_s = i->not_before_s + CA_BACKDATE_S;

	for (size_t k = 0; k < v->superseded_n; k++) {
		const struct ca_superseded *s = &v->superseded[k];

		if (issued_s <= s->changed_ms / 1000 &&
		    is_revoked(v, &s->chain))
			return true;
		if (issued_s < s->changed_ms / 1000)
			return false;
	}
	return is != NULL && is_revoked(v, ca_issuer_upstream(v, is));
}
