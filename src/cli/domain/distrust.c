#include "cli/domain/distrust.h"

#include "base/clock.h"
#include "ca/apply/standing.h"
#include "ca/apply/suspend.h"
#include "cli/answers/block_row.h"
#include "cli/domain/belongs.h"
#include "cli/session/audit.h"
#include "cli/session/standing.h"
#include "pki/pki.h"

struct following {
	uint64_t node;
	bool *suspended;
};

/* It matches nothing, so that it sees every envelope, oldest first. */
static bool follow_suspension(const struct ca_envelope *env, const void *arg)
{
	const struct following *q = arg;
	const struct ca_admin *c = env->commands;

	if (env->commands_n != 1 || (c->kind != CA_ADMIN_SUSPEND &&
					c->kind != CA_ADMIN_LIFT_SUSPENSION))
		return false;
	for (size_t i = 0; i < c->u.suspend.n; i++)
		if (c->u.suspend.nodes[i] == q->node)
			*q->suspended = c->kind == CA_ADMIN_SUSPEND;
	return false;
}

/* The state drops final suspensions to make room, but the log has them. */
static enum code ended_suspended(
    struct session *s, uint64_t node, bool *was, struct err *e)
{
	uint64_t index;
	enum code rc = find_act(
	    s, follow_suspension, &(struct following){node, was}, &index, e);

	return rc == E_NOTFOUND ? E_OK : rc;
}

enum code distrust_find(
    struct session *s, const char *cluster, enum distrust *out, struct err *e)
{
	const struct ca_revoke block = {
	    .by = CA_REVOKE_CLUSTER, .what = span_str(cluster)};
	const struct ca_node *member;
	const struct ca_view *v;
	json_t *blocks;
	bool suspended;
	enum code rc =
	    session_get(s, "/v1/blocks?consistency=linearizable", &blocks, e);

	if (rc != E_OK || (rc = standing_ask(s, e)) != E_OK ||
	    (rc = session_seen(s, &v, e)) != E_OK)
		return rc;
	member = domain_member(v, cluster);
	suspended = member != NULL &&
		    ca_is_suspended(ca_who(standing_view(s, v), member->id));
	if (suspended &&
	    !ca_suspension_is_final(v, member->id, clock_unix_ms() / 1000))
		*out = DISTRUST_SUSPENDED;
	else if (block_row_find(blocks, &block, NULL))
		*out = DISTRUST_BLOCKED;
	else if (suspended || member == NULL || !member->removed ||
		 (rc = ended_suspended(s, member->id, &suspended, e)) == E_OK)
		*out = suspended ? DISTRUST_STOLEN : DISTRUST_NONE;
	return rc;
}

static bool has_revoked_issuer(const struct ca_view *v, uint64_t node)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (v->issuers[i].node == node &&
		    v->issuers[i].state == CA_ISSUER_REVOKED)
			return true;
	return false;
}

struct counting {
	const char *cluster;
	size_t *blocks;
};

/* It matches nothing, so that it sees every envelope. */
static bool count_blocks(const struct ca_envelope *env, const void *arg)
{
	const struct counting *q = arg;

	for (const struct ca_admin *c = env->commands;
	     c < env->commands + env->commands_n; c++)
		*q->blocks += c->kind == CA_ADMIN_REVOKE &&
			      c->u.revoke.by == CA_REVOKE_CLUSTER &&
			      span_eq_str(c->u.revoke.what, q->cluster);
	return false;
}

enum code distrust_ever(struct session *s, const char *cluster, bool *was,
    size_t *blocks, struct err *e)
{
	const struct ca_view *v;
	uint64_t index;
	enum code rc;

	*blocks = 0;
	rc = find_act(
	    s, count_blocks, &(struct counting){cluster, blocks}, &index, e);
	*was = *blocks > 0;
	if (rc != E_NOTFOUND || (rc = standing_ask(s, e)) != E_OK ||
	    (rc = session_seen(s, &v, e)) != E_OK)
		return rc;
	v = standing_view(s, v);
	for (const struct ca_node *n = v->nodes; n < v->nodes + v->nodes_n; n++)
		*was |= span_eq_str(n->cluster, cluster) &&
			(ca_is_suspended(ca_who(v, n->id)) ||
			    (n->removed && has_revoked_issuer(v, n->id)));
	return E_OK;
}

const struct ca_issuer *distrust_former_issuer(
    const struct ca_view *v, bool of_next)
{
	for (const struct ca_issuer *is = v->issuers;
	     is < v->issuers + v->issuers_n; is++)
		if (is->state == CA_ISSUER_REVOKED &&
		    is->not_after_s >= clock_unix_ms() / 1000 &&
		    ((of_next && v->upstream.certs_n > 0) ||
			!pki_ca_crypto().names_issuer(is->cert, v->root_cert)))
			return is;
	return NULL;
}

const char *distrust_reason(enum distrust is)
{
	switch (is) {
	case DISTRUST_NONE: break;
	case DISTRUST_SUSPENDED: return "its node is suspended";
	case DISTRUST_BLOCKED: return "that cluster is blocked";
	case DISTRUST_STOLEN: return "its last node was suspended";
	}
	return "";
}
