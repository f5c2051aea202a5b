/* shared.c -- Who has the key of a shared issuer, and what it may sign.
 *
 * Every holder offers the key to each node that lacks it.  A node that has
 * opened an offer logs a share to itself, and the offers go.  So a compromised
 * node can neither withhold the key nor claim that another node has it. */
#include "ca/apply/shared.h"

#include <string.h>

#include "ca/apply/custody.h"
#include "ca/apply/standing.h"
#include "ca/internal.h"

#define DAY_S 86400

void ca_share_text(uint8_t out[CA_SHARE_TEXT_LEN], const struct ca_share *s)
{
	memcpy(out, CA_SHARE_CONTEXT, sizeof(CA_SHARE_CONTEXT));
	out += sizeof(CA_SHARE_CONTEXT);
	memcpy(out, s->issuer, CA_KEY_ID_LEN);
	put_u64be(out + CA_KEY_ID_LEN, s->from);
	put_u64be(out + CA_KEY_ID_LEN + 8, s->to);
	memcpy(out + CA_KEY_ID_LEN + 16, s->sealed, CA_SEALED_LEN);
}

/* ---- Who has the key ---- */

bool ca_share_may_go_to(const struct ca_view *v, uint64_t node, uint64_t now_s)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (v->issuers[i].node == node &&
		    ca_issuer_signs(v, &v->issuers[i], now_s))
			return ca_node_serves(v, node);
	return false;
}

bool ca_share_allowed(const struct ca_view *v, const struct ca_issuer *is,
    uint64_t to, uint64_t now_s)
{
	const struct ca_custody *c = ca_custody_of(v, is);

	if (ca_share_is_recovery(to))
		return to == ca_custody_recovery(c);
	return ca_share_may_go_to(v, to, now_s) &&
	       ca_custody_reaches(c, ca_view_node(v, to));
}

static bool is_of(const struct ca_share *s, const struct ca_issuer *is)
{
	return memcmp(s->issuer, is->key_id, CA_KEY_ID_LEN) == 0;
}

const struct ca_share *ca_share_of(const struct ca_view *v,
    const struct ca_issuer *is, uint64_t from, uint64_t to)
{
	for (size_t i = 0; i < v->shares_n; i++)
		if (v->shares[i].from == from && v->shares[i].to == to &&
		    is_of(&v->shares[i], is))
			return &v->shares[i];
	return NULL;
}

bool ca_shared_holds(
    const struct ca_view *v, const struct ca_issuer *is, uint64_t node)
{
	return ca_share_of(v, is, node, node) != NULL &&
	       ca_node_has_doors(ca_view_node(v, node));
}

bool ca_shared_reached(
    const struct ca_view *v, const struct ca_issuer *is, uint64_t node)
{
	for (size_t i = 0; i < v->shares_n; i++)
		if (v->shares[i].to == node && is_of(&v->shares[i], is))
			return true;
	return false;
}

bool ca_share_due(const struct ca_view *v, const struct ca_issuer *is,
    uint64_t from, uint64_t to, uint64_t now_s)
{
	return is != NULL && ca_is_shared(is) && ca_crl_goes_on(is, now_s) &&
	       ca_share_allowed(v, is, to, now_s) &&
	       ca_share_of(v, is, to, to) == NULL &&
	       (from == to || (ca_shared_holds(v, is, from) &&
				  ca_share_of(v, is, from, to) == NULL));
}

struct ca_holders ca_shared_holders(
    const struct ca_view *v, const struct ca_issuer *is)
{
	const struct ca_custody *c = ca_custody_of(v, is);
	struct ca_holders h = {0};
	size_t voters = 0, issuing = 0, chosen = 0, suspended = 0;

	for (size_t i = 0; i < v->nodes_n; i++) {
		const struct ca_node *n = &v->nodes[i];
		bool votes = ca_log_grants(v, n->id, CA_COUNTS_AS_VOTER);
		bool holds = ca_shared_holds(v, is, n->id);

		voters += votes;
		suspended += n->has_issuer &&
			     ca_log_grants(v, n->id, CA_IS_MEMBER) &&
			     !ca_log_grants(v, n->id, CA_IS_TRUSTED);
		issuing += votes && n->has_issuer;
		chosen += votes && ca_custody_names(c, n);
		h.members += holds;
		h.voters += holds && votes;
	}
	h.needed = issuing == 2 && voters == 2 ? 2 : (voters + 1) / 2;
	/* A suspension must not stop the holders that are left. */
	if (suspended > 0 && issuing > 0 && issuing < h.needed)
		h.needed = issuing;
	if (c->clusters_n > 0 && chosen < h.needed)
		h.needed = chosen > 0 ? chosen : 1;
	return h;
}

/* ---- What it signs ---- */

static bool is_newer(const struct ca_issuer *is, const struct ca_issuer *than)
{
	return than == NULL || is->added_ms > than->added_ms;
}

/* Its key may have leaked, or have wider limits, so it does not take over
 * again.  Only successors made at level 8 count: they have a last_node. */
static bool successor_has_ended(
    const struct ca_view *v, const struct ca_issuer *is)
{
	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *next = &v->issuers[i];

		if (next->state != CA_ISSUER_ACTIVE && is_newer(next, is) &&
		    ca_custody_of(v, next)->last_node != 0)
			return true;
	}
	return false;
}

static bool is_active(
    const struct ca_view *v, const struct ca_issuer *is, uint64_t now_s)
{
	return ca_is_shared(is) && is->state == CA_ISSUER_ACTIVE &&
	       ca_crl_goes_on(is, now_s) && !successor_has_ended(v, is);
}

const struct ca_issuer *ca_shared_newest(
    const struct ca_view *v, uint64_t now_s)
{
	const struct ca_issuer *best = NULL;

	for (size_t i = 0; i < v->issuers_n; i++)
		if (is_active(v, &v->issuers[i], now_s) &&
		    is_newer(&v->issuers[i], best))
			best = &v->issuers[i];
	return best;
}

bool shared_check_holder(const struct ca_view *v, const struct ca_issuer *is,
    uint64_t node, struct ca_result *out)
{
	const struct ca_crl *crl = ca_view_crl(v, is->key_id);
	struct ca_holders h = ca_shared_holders(v, is);

	if (!ca_shared_holds(v, is, node))
		return forbid(out, CA_ISSUER_NOT_ACTIVE,
		    "node %llu does not have the shared issuer's key; try "
		    "another node, and see quorate status",
		    (unsigned long long)node);
	if (h.voters < h.needed)
		return forbid(out, CA_ISSUER_NOT_ACTIVE,
		    "long-lived certificates need the shared issuer's key on "
		    "%zu voters, and it is on %zu: start or add an issuing "
		    "node",
		    h.needed, h.voters);
	return (crl != NULL && crl->number != 0) ||
	       forbid(out, CA_ISSUER_NOT_ACTIVE,
		   "the shared issuer has no CRL yet; retry");
}

/* A node that gets no copy of the newest key must not go on with an older one,
 * once the others can issue. */
static bool is_left_out(
    const struct ca_view *v, const struct ca_issuer *newest, uint64_t node)
{
	const struct ca_custody *c = ca_custody_of(v, newest);
	struct ca_holders h;

	if (c->last_node == 0 || ca_custody_reaches(c, ca_view_node(v, node)))
		return false;
	h = ca_shared_holders(v, newest);
	return h.voters >= h.needed;
}

const struct ca_issuer *ca_shared_for(const struct ca_view *v, uint64_t node,
    uint64_t now_s, struct ca_result *why)
{
	const struct ca_issuer *best = NULL,
			       *newest = ca_shared_newest(v, now_s);

	if (newest != NULL && is_left_out(v, newest, node) &&
	    !shared_check_holder(v, newest, node, why))
		return NULL;
	for (size_t i = 0; i < v->issuers_n; i++)
		if (is_active(v, &v->issuers[i], now_s) &&
		    is_newer(&v->issuers[i], best) &&
		    shared_check_holder(v, &v->issuers[i], node, why))
			best = &v->issuers[i];
	if (newest == NULL)
		(void)forbid(why, CA_ISSUER_NOT_ACTIVE,
		    "this profile is long-lived, and no shared issuer is "
		    "active: run quorate issuer share");
	return best;
}

bool ca_issuer_fits(const struct ca_view *v, const struct ca_issuer *is,
    const struct ca_issue *i, struct ca_result *out)
{
	bool is_long = i->profile == CA_PROFILE_DOOR &&
		       ca_profile_is_long(ca_view_profile(v, i->profile_name));

	if (ca_is_shared(is) && (i->uri.len != 0 || i->usages == CA_USAGE_CA))
		return forbid(out, CA_NOT_ALLOWED,
		    "the shared issuer signs no SPIFFE ID and no CA");
	return is_long == ca_is_shared(is) ||
	       forbid(out, CA_POLICY_CHANGED,
		   "only the shared issuer signs for long-lived profiles, and "
		   "for nothing else; if the profile has just changed, retry");
}

bool ca_shared_outdated(const struct ca_view *v, const struct ca_issuer *is,
    const struct ca_issue *i)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);

	return is->state != CA_ISSUER_ACTIVE ||
	       ca_shared_holders(v, is).members == 0 ||
	       (b != NULL && b->certs_n > 0 && b->of == CA_BUNDLE_LAST &&
		   i->not_before_s + CA_BACKDATE_S < b->changed_ms / 1000);
}

static uint64_t longest_life_s(const struct ca_view *v)
{
	uint64_t most_s = 0;

	for (size_t i = 0; i < v->profiles_n; i++)
		if (ca_profile_is_long(&v->profiles[i]) &&
		    v->profiles[i].ttl_max_s > most_s)
			most_s = v->profiles[i].ttl_max_s;
	return most_s;
}

uint64_t ca_shared_next_end_s(const struct ca_view *v, uint64_t now_s)
{
	uint64_t end_s = now_s + CA_SHARED_LIFE_S;

	if (v->root.not_after_s < end_s)
		end_s = v->root.not_after_s;
	if (v->upstream.certs_n > 0 && v->upstream.not_after_s < end_s)
		end_s = v->upstream.not_after_s;
	return end_s;
}

bool ca_shared_runs_out(const struct ca_view *v, const struct ca_issuer *is,
    uint64_t now_s, uint64_t within_s)
{
	return is->not_after_s < now_s + within_s + longest_life_s(v) &&
	       is->not_after_s + CA_ISSUER_OVERLAP_S <
		   ca_shared_next_end_s(v, now_s);
}

uint64_t ca_crl_next_number(const struct ca_view *v, const struct ca_issuer *is,
    uint64_t last, uint64_t now_s)
{
	uint64_t from_s = is->not_before_s + CA_BACKDATE_S;

	return v->level >= CA_LEVEL_1_2 && ca_is_shared(is) &&
		       now_s > from_s + last
		   ? now_s - from_s
		   : last + 1;
}

/* ---- Operators' commands ---- */

bool shared_check_profile(const struct ca_view *v, const struct ca_profile *p,
    uint64_t now_s, struct ca_result *out)
{
	if (!ca_profile_is_long(p))
		return true;
	if (p->identities_n != 0 || p->usages == CA_USAGE_CA)
		return forbid(out, CA_BAD_FORMAT,
		    "a profile with --ttl-max above six days cannot have "
		    "--workload or --usage ca: SPIFFE IDs keep the mesh's "
		    "limit; use a second profile for them");
	if (p->ttl_max_s > CA_LONG_LIFE_MAX_S)
		return forbid(out, CA_BAD_FORMAT,
		    "a profile's --ttl-max can be at most %llu days",
		    CA_LONG_LIFE_MAX_S / DAY_S);
	/* Its clients can be dismissed, whatever became of the issuer. */
	return ca_profile_is_long(ca_view_profile(v, p->name)) ||
	       ca_shared_newest(v, now_s) != NULL ||
	       forbid(out, CA_CONFLICT,
		   "a lifetime above six days needs a shared issuer: run "
		   "quorate issuer share first");
}

bool shared_check_node(const struct ca_view *v, const struct ca_node *had,
    const struct ca_node *next, struct ca_result *out)
{
	if (had == NULL ||
	    memcmp(had->log_key, next->log_key, CA_LOG_KEY_LEN) == 0)
		return true;
	for (size_t i = 0; i < v->issuers_n; i++)
		if (ca_is_shared(&v->issuers[i]))
			return forbid(out, CA_NODE_ID_USED,
			    "the log key of node %llu cannot change, because "
			    "the shared issuer's key is encrypted for it; join "
			    "a new node",
			    (unsigned long long)had->id);
	return true;
}

/* Trust must follow from trust entries alone, so this cannot look at which
 * certificates there are. */
bool shared_check_last_root(const struct ca_view *v, uint64_t since_ms,
    uint64_t now_ms, struct ca_result *out)
{
	uint64_t until_ms = since_ms + CA_LONG_LIFE_MAX_S * 1000;

	for (size_t i = 0; now_ms < until_ms && i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];

		if (ca_is_shared(is) && ca_crl_goes_on(is, now_ms / 1000) &&
		    is->added_ms <= since_ms)
			return forbid(out, CA_CONFLICT,
			    "long-lived certificates may be served with a "
			    "chain to the previous root for %llu more days: "
			    "renew them or replace their chains, then add "
			    "--force",
			    (unsigned long long)((until_ms - now_ms) / 1000 +
						 DAY_S - 1) /
				DAY_S);
	}
	return true;
}

/* ---- Apply ---- */

static struct span key_of(uint8_t key[SHARE_KEY_LEN], const struct ca_share *s)
{
	memcpy(key, s->issuer, CA_KEY_ID_LEN);
	put_u64be(key + CA_KEY_ID_LEN, s->to);
	put_u64be(key + CA_KEY_ID_LEN + 8, s->from);
	return span_of(key, SHARE_KEY_LEN);
}

/* Those of issuers that have ended, and the offers that `taken` answers.  Those
 * to removed nodes stay, and show who may still have the key. */
static enum code drop_spent(struct ca *ca, const struct ca_view *v,
    const struct ca_share *taken, struct err *e)
{
	uint8_t key[SHARE_KEY_LEN];
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < v->shares_n; i++) {
		const struct ca_share *s = &v->shares[i];
		const struct ca_issuer *is = ca_view_issuer(v, s->issuer);

		if (is == NULL ||
		    !ca_crl_goes_on(is, ca->meta.time_ms / 1000) ||
		    (taken->from == taken->to && s->to == taken->to &&
			is_of(taken, is)))
			rc = state_del(ca, CA_T_SHARE, key_of(key, s), e);
	}
	return rc;
}

enum code apply_share(struct ca *ca, const struct ca_share *s,
    struct ca_result *out, struct err *e)
{
	uint8_t key[SHARE_KEY_LEN], text[CA_SHARE_TEXT_LEN];
	const struct ca_issuer *is;
	const struct ca_node *from;
	const struct ca_view *v;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK)
		return rc;
	is = ca_view_issuer(v, s->issuer);
	from = ca_view_node(v, s->from);
	ca_share_text(text, s);
	if (from == NULL ||
	    !ca->crypto.verify_log(ca->crypto.ctx, from->log_key,
		span_of(text, sizeof(text)), s->sig))
		return refuse(out, CA_BAD_SIGNATURE,
		    "the signer of node %llu did not sign this copy of the "
		    "shared issuer's key",
		    (unsigned long long)s->from);
	/* Several holders offer it at once. */
	if (is != NULL && (ca_share_of(v, is, s->to, s->to) != NULL ||
			      ca_share_of(v, is, s->from, s->to) != NULL))
		return refuse(out, CA_REPEATED, "%s", "");
	if (!ca_share_due(v, is, s->from, s->to, ca->meta.time_ms / 1000))
		return refuse(out, CA_NOT_ALLOWED,
		    "node %llu is not due a copy of this issuer's key from "
		    "node %llu",
		    (unsigned long long)s->to, (unsigned long long)s->from);
	if ((rc = drop_spent(ca, v, s, e)) != E_OK)
		return rc;
	return view_put(ca, CA_T_SHARE, key_of(key, s), row_share, s, e);
}
