#include "ca/apply/restore.h"

#include <string.h>

#include "ca/apply/cover.h"
#include "ca/apply/gains.h"
#include "ca/apply/offline.h"
#include "ca/apply/standing.h"
#include "ca/apply/upstream.h"
#include "ca/internal.h"
#include "ca/model/heirs.h"

/* A certificate of a lost journal has expired after LATE_KEPT_MS, but a chain
 * that it was issued with is judged for longer. */
#define STATEMENT_KEPT_MS (2 * LATE_KEPT_MS)

/* ---- Questions ---- */

const struct ca_restore *ca_restore_in(const struct ca_envelope *env)
{
	return env->commands_n == 1 && env->commands->kind == CA_ADMIN_RESTORE
		   ? &env->commands->u.restore
		   : NULL;
}

uint64_t ca_survivor_of(const struct ca_view *v, uint64_t lost)
{
	const struct ca_node *n = ca_view_node(v, lost);
	uint64_t other = 0;
	size_t voters = 0;

	for (size_t i = 0; i < v->nodes_n; i++) {
		if (v->nodes[i].member != CA_MEMBER_VOTER)
			continue;
		voters++;
		if (v->nodes[i].id != lost)
			other = v->nodes[i].id;
	}
	return voters == 2 && n != NULL && n->member == CA_MEMBER_VOTER ? other
									: 0;
}

uint64_t ca_crl_ceiling(const struct ca_issuer *is, const struct ca_crl *c)
{
	uint64_t frozen_s = c->frozen_ms / 1000;

	return frozen_s > is->not_before_s ? frozen_s - is->not_before_s : 0;
}

/* ---- Checks ---- */

static bool check_survivor(
    const struct ca_view *v, const struct ca_restore *r, struct ca_result *out)
{
	const struct ca_node *survivor = ca_view_node(v, r->survivor);

	if (r->survivor == 0)
		return true;
	if (v->settled_index == 0)
		return forbid(out, CA_CONFLICT,
		    "the members had just changed, so node %llu may lack "
		    "committed entries; use quorate recover --alone",
		    (unsigned long long)r->survivor);
	return (r->settled_index == v->settled_index && survivor != NULL &&
		   !survivor->removed &&
		   r->survivor == ca_survivor_of(v, r->lost)) ||
	       forbid(out, CA_CONFLICT,
		   "the members have changed since this restore was requested; "
		   "run quorate member restore again");
}

/* An heir would escape the suspension of its issuers. */
static bool check_lost(
    const struct ca_view *v, const struct ca_restore *r, struct ca_result *out)
{
	const struct ca_node *lost = ca_view_node(v, r->lost);

	if (!v->policy.key_copies)
		return forbid(out, CA_NOT_ALLOWED,
		    "the policy keeps no copies of the nodes' keys");
	if (lost == NULL || lost->removed)
		return forbid(out, CA_NOT_FOUND, "node %llu is not a member",
		    (unsigned long long)r->lost);
	if (ca_is_suspended(ca_who(v, r->lost)))
		return forbid(out, CA_CONFLICT,
		    "the issuers of node %llu are suspended; a stolen node is "
		    "replaced, not restored",
		    (unsigned long long)r->lost);
	return check_survivor(v, r, out);
}

/* With the same log key, the old volume's signer would take itself for the
 * heir. */
static bool check_heir(const struct ca_view *v, const struct ca_node *lost,
    const struct ca_node *heir, struct ca_result *out)
{
	if (heir->removed || ca_view_node(v, heir->id) != NULL)
		return forbid(out, CA_NODE_ID_USED,
		    "the restored node needs an ID that no node has had");
	if (!span_eq(heir->cluster, lost->cluster) ||
	    heir->has_issuer != lost->has_issuer)
		return forbid(out, CA_CONFLICT,
		    "the restored node must be %s node of cluster %.*s",
		    lost->has_issuer ? "an issuing" : "a witness",
		    SPAN_ARG(lost->cluster));
	for (size_t i = 0; i < v->nodes_n; i++)
		if (memcmp(v->nodes[i].log_key, heir->log_key,
			CA_LOG_KEY_LEN) == 0)
			return forbid(out, CA_CONFLICT,
			    "node %llu already has that log key",
			    (unsigned long long)v->nodes[i].id);
	return true;
}

enum code ca_restore_check_lost(
    const struct ca_view *v, const struct ca_restore *r, struct err *e)
{
	struct ca_result out = {0};

	return check_lost(v, r, &out) ? E_OK
				      : err_set(e, out.code, "%s", out.why);
}

enum code ca_restore_check_order(const struct ca *ca, const struct ca_view *v,
    const struct ca_envelope *env, uint64_t now_ms, struct err *e)
{
	const struct ca_restore *r = ca_restore_in(env);
	struct ca_result out = {0};
	enum code rc;

	if (r == NULL || r->survivor == 0)
		return err_set(e, E_INVAL,
		    "the request is not the restore of one of two voters");
	if ((rc = envelope_check_fresh(ca, v, env, now_ms, &out, e)) != E_OK)
		return rc;
	return !refused(&out) && check_signatures(ca, v, env, &out) &&
		       check_lost(v, r, &out) &&
		       ca_gains_check(v, env->commands, &out) &&
		       check_heir(v, ca_view_node(v, r->lost), &r->heir, &out)
		   ? E_OK
		   : err_set(e, out.code, "%s", out.why);
}

/* ---- What the heir takes over ---- */

/* A replay of trust has no CRLs, and so writes no row. */
static enum code keep_statement(
    struct ca *ca, const struct ca_view *v, uint64_t lost, struct err *e)
{
	const struct ca_lost_statement last = {
	    lost, ca_complete_index(v, lost), ca_complete_ms(v, lost)};
	struct buf row = {0};
	enum code rc;

	if (last.time_ms == 0)
		return E_OK;
	for (size_t i = 0; i < v->nodes_n; i++) {
		struct ca_lost_statement s =
		    ca_lost_statement(v, v->nodes[i].id);

		if (s.node != 0 &&
		    s.time_ms + STATEMENT_KEPT_MS >= ca->meta.time_ms)
			lost_statement_write(&row, s);
	}
	lost_statement_write(&row, last);
	if ((rc = buf_check(&row, e)) == E_OK)
		rc = put_meta(ca, META_LOST_STATEMENTS, buf_span(&row), e);
	buf_free(&row);
	return rc;
}

static enum code move_issuers(struct ca *ca, const struct ca_view *v,
    const struct ca_restore *r, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < v->issuers_n; i++) {
		struct ca_issuer is = v->issuers[i];
		const struct ca_crl *c = ca_view_crl(v, is.key_id);

		if (is.node != r->lost)
			continue;
		is.node = r->heir.id;
		rc = put_issuer(ca, &is, e);
		if (rc == E_OK && c != NULL && c->number != 0)
			rc = crl_skip(ca, c, ca_crl_ceiling(&is, c), e);
	}
	return rc;
}

/* The lost node was not compromised, so the token keys that it registered still
 * count, and the heir polls the bundle endpoints in its place. */
static enum code move_duties(struct ca *ca, const struct ca_view *v,
    const struct ca_restore *r, struct err *e)
{
	const struct ca_cluster *had = ca_view_cluster(v, r->heir.cluster);
	enum code rc = E_OK;

	if (had != NULL && had->keys_node == r->lost) {
		struct ca_cluster next = *had;

		next.keys_node = r->heir.id;
		rc = put_cluster(ca, &next, e);
	}
	for (size_t i = 0; rc == E_OK && i < v->bundles_n; i++) {
		struct ca_bundle stored = {0};

		if (v->bundles[i].endpoint.node != r->lost)
			continue;
		/* The view's has the polled roots laid over it. */
		rc = state_get_row(ca, CA_T_BUNDLE, v->bundles[i].trust_domain,
		    row_bundle, &stored, e);
		stored.endpoint.node = r->heir.id;
		if (rc == E_OK)
			rc = view_put(ca, CA_T_BUNDLE,
			    v->bundles[i].trust_domain, row_bundle, &stored, e);
	}
	return rc;
}

enum code restore_apply(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	const struct ca_restore *r = &c->u.restore;
	struct ca_node lost, heir = r->heir;
	enum code rc;

	if (!check_lost(v, r, out))
		return E_OK;
	lost = *ca_view_node(v, r->lost);
	heir.heir_of = r->lost;
	if (!check_heir(v, &lost, &heir, out))
		return E_OK;
	if ((rc = enter_node(ca, v, &heir, out, e)) != E_OK || refused(out))
		return rc;
	lost.removed = true;
	if ((rc = put_node(ca, &lost, e)) != E_OK ||
	    (rc = upstream_skip_sequence(ca, v, e)) != E_OK ||
	    (rc = keep_statement(ca, v, r->lost, e)) != E_OK ||
	    (rc = move_issuers(ca, v, r, e)) != E_OK)
		return rc;
	return move_duties(ca, v, r, e);
}
