/* suspended.c -- The publisher reads the durable state, which lags behind the
 * merge.  So a merged suspension stays in the journal's list, with the index
 * from which the state has it.  No gap then brings the real CRL back. */
#include "node/offline/suspended.h"

#include <string.h>

#include "node/core/node.h"

bool suspended_follow(struct node *n)
{
	struct offline_state *o = &n->offline;
	struct suspensions next = {0};

	for (size_t i = 0; i < o->blocks_n; i++)
		if (o->blocks[i].suspends.node != 0 &&
		    o->blocks[i].at >= o->merged)
			(void)suspensions_put(&next, o->blocks[i].suspends);
	for (size_t i = 0; i < o->suspended.n; i++) {
		struct suspension one = o->suspended.v[i];

		if (one.index == 0 && n->view != NULL)
			one.index = n->view->applied;
		if (suspensions_find(&next, one.node) == NULL)
			(void)suspensions_put(&next, one);
	}
	if (memcmp(&next, &o->suspended, sizeof(next)) == 0)
		return false;
	pthread_mutex_lock(&n->shared.lock);
	o->suspended = next;
	pthread_mutex_unlock(&n->shared.lock);
	return true;
}

void suspended_copy(struct node *n, struct suspensions *out)
{
	pthread_mutex_lock(&n->shared.lock);
	*out = n->offline.suspended;
	pthread_mutex_unlock(&n->shared.lock);
}

size_t suspended_join(struct suspensions *all,
    const struct suspensions *journal, const struct ca_view *v)
{
	size_t added = 0;

	for (size_t i = 0; i < journal->n; i++) {
		struct suspension one = journal->v[i];

		one.node = ca_who(v, one.node).now;
		if ((one.index != 0 && one.index <= v->applied) ||
		    suspensions_find(all, one.node) != NULL)
			continue;
		one.index = 0;
		added += suspensions_put(all, one);
	}
	return added;
}

void suspended_now(const struct node *n, struct suspensions *out)
{
	*out = n->view->suspended;
	(void)suspended_join(out, &n->offline.suspended, n->view);
}

struct ca_who suspended_who(const struct node *n, uint64_t node)
{
	struct suspensions all;

	suspended_now(n, &all);
	return ca_who_among(n->view, &all, node);
}

bool suspended_grants(const struct node *n, uint64_t node, enum ca_right right)
{
	return ca_has_right(suspended_who(n, node), right);
}

bool suspended_in(
    void *ctx, const struct ca_view *v, const struct ca_issuer *is)
{
	struct node *n = ctx;
	struct suspensions all, journal;
	struct ca_view *newest;
	bool suspended;

	/* What has left the journal since v was taken is in a newer view. */
	suspended_copy(n, &journal);
	if ((newest = node_view(n)) != NULL)
		v = newest;
	all = v->suspended;
	(void)suspended_join(&all, &journal, v);
	suspended = ca_is_suspended_for(v, &all, is->node, n->id);
	ca_view_unref(newest);
	return suspended;
}

bool suspended_here(const struct node *n, const struct ca_issuer *is)
{
	struct suspensions all;

	if (is == NULL || n->view->suspended.n + n->offline.suspended.n == 0)
		return false;
	suspended_now(n, &all);
	return ca_is_suspended_for(n->view, &all, is->node, n->id);
}
