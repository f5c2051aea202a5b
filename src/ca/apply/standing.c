#include "ca/apply/standing.h"

#include "ca/model/heirs.h"

static enum ca_standing standing_of(
    const struct ca_node *n, bool suspended, bool restored)
{
	if (n->removed)
		return restored    ? CA_RESTORED
		       : suspended ? CA_REMOVED_SUSPENDED
				   : CA_REMOVED;
	if (suspended)
		return CA_SUSPENDED;
	return n->member == CA_MEMBER_VOTER     ? CA_VOTER
	       : n->member == CA_MEMBER_LEARNER ? CA_LEARNER
						: CA_JOINING;
}

struct ca_who ca_who_among(
    const struct ca_view *v, const struct suspensions *all, uint64_t id)
{
	struct ca_who who = {
	    .node = ca_view_node(v, id), .now = ca_last_heir(v, id)};

	if (who.node == NULL)
		return who;
	who.witness = !who.node->has_issuer;
	who.standing = standing_of(
	    who.node, suspensions_find(all, id) != NULL, who.now != id);
	return who;
}

struct ca_who ca_who(const struct ca_view *v, uint64_t id)
{
	return ca_who_among(v, &v->suspended, id);
}

/* Without a default, so that the compiler asks about a new standing. */
static unsigned rights_of(enum ca_standing standing)
{
	switch (standing) {
	case CA_VOTER:
		return CA_IS_MEMBER | CA_IS_TRUSTED | CA_COUNTS_AS_VOTER |
		       CA_PASSES;
	case CA_JOINING:
	case CA_LEARNER: return CA_IS_MEMBER | CA_IS_TRUSTED | CA_PASSES;
	case CA_SUSPENDED: return CA_IS_MEMBER;
	case CA_REMOVED:
	case CA_RESTORED: return CA_PASSES;
	case CA_REMOVED_SUSPENDED:
	case CA_NO_NODE: break;
	}
	return 0;
}

bool ca_has_right(struct ca_who who, enum ca_right right)
{
	return (rights_of(who.standing) & right) != 0;
}

bool ca_is_suspended(struct ca_who who)
{
	return who.node != NULL && !ca_has_right(who, CA_PASSES);
}

bool ca_log_grants(const struct ca_view *v, uint64_t id, enum ca_right right)
{
	static const struct suspensions none;

	return ca_has_right(
	    ca_who_among(
		v, v->level >= CA_LEVEL_1_4 ? &v->suspended : &none, id),
	    right);
}

bool ca_node_serves(const struct ca_view *v, uint64_t id)
{
	return ca_log_grants(v, id, CA_IS_TRUSTED) && !ca_who(v, id).witness;
}

bool ca_may_report_keys(
    const struct ca_view *v, uint64_t id, const struct ca_cluster *c)
{
	return c != NULL && !c->removed && c->keys_by_node &&
	       ca_log_grants(v, id, CA_IS_TRUSTED) &&
	       (v->level < CA_LEVEL_1_4 || !ca_who(v, id).witness ||
		   (c->keys_n > 0 && ca_keys_hold(v, c) &&
		       !ca_cluster_has_issuing_node(v, c->name)));
}

bool ca_keys_stay_reported(
    const struct ca_view *v, const struct ca_cluster *next)
{
	const struct ca_cluster *had = ca_view_cluster(v, next->name);

	return v->level >= CA_LEVEL_1_4 && had != NULL && !had->removed &&
	       had->keys_node != 0 && !next->removed && next->keys_by_node &&
	       next->keys_node == 0;
}

bool ca_witness_has_keys(const struct ca_view *v, const struct ca_cluster *c)
{
	bool has = false;

	for (size_t i = 0; i < v->nodes_n; i++) {
		const struct ca_who who = ca_who(v, v->nodes[i].id);

		if (!span_eq(who.node->cluster, c->name) ||
		    !ca_has_right(who, CA_IS_MEMBER))
			continue;
		if (!who.witness) /* the cluster is meant to get identities */
			return false;
		has |= ca_may_report_keys(v, who.node->id, c);
	}
	return has;
}

bool ca_is_suspended_for(const struct ca_view *v, const struct suspensions *all,
    uint64_t node, uint64_t judge)
{
	const struct ca_who who = ca_who_among(v, all, node),
			    own = ca_who_among(v, all, judge);

	return ca_is_suspended(who) &&
	       !(ca_is_suspended(own) &&
		   span_eq(who.node->cluster, own.node->cluster));
}
