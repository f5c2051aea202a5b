/* suspend.c -- One row of the state lists the suspended nodes.
 *
 * Apply does not ask whether an issuing node remains.  Both sides of a
 * partition may have suspended each other, and the log must take both. */
#include "ca/apply/suspend.h"

#include "ca/apply/thefts.h"
#include "ca/internal.h"

/* ---- Questions ---- */

const struct ca_suspend *ca_suspension_in(
    const struct ca_admin *commands, size_t n)
{
	return n == 1 && commands->kind == CA_ADMIN_SUSPEND
		   ? &commands->u.suspend
		   : NULL;
}

bool ca_issuer_can_pass(const struct ca_issuer *is, uint64_t now_s)
{
	return is->state != CA_ISSUER_REVOKED && is->not_after_s >= now_s;
}

bool ca_issuer_needs_void_crl(
    const struct ca_view *v, const struct ca_issuer *is, uint64_t now_s)
{
	return ca_issuer_can_pass(is, now_s) ||
	       (is->not_after_s >= now_s && ca_upstream_anchors(&v->upstream) &&
		   v->roots.len > SHA256_LEN);
}

bool ca_node_can_pass(const struct ca_view *v, uint64_t node, uint64_t now_s)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (v->issuers[i].node == node &&
		    ca_issuer_can_pass(&v->issuers[i], now_s))
			return true;
	return false;
}

bool ca_suspension_is_final(
    const struct ca_view *v, uint64_t node, uint64_t now_s)
{
	return !ca_has_right(ca_who(v, node), CA_IS_MEMBER) &&
	       !ca_node_can_pass(v, node, now_s);
}

/* ---- Commands ---- */

enum code suspend_put(struct ca *ca, struct suspensions *all, struct err *e)
{
	struct buf row = {0};
	enum code rc;

	all->changed = ca->at;
	suspensions_write(&row, all);
	if ((rc = buf_check(&row, e)) == E_OK)
		rc = put_meta(ca, META_SUSPENDED, buf_span(&row), e);
	view_changed(ca);
	buf_free(&row);
	return rc;
}

bool suspend_check(
    const struct ca_view *v, const struct ca_suspend *c, struct ca_result *out)
{
	if (c->n == 0)
		return forbid(out, CA_BAD_FORMAT, "the command names no node");
	for (size_t i = 0; i < c->n; i++)
		if (ca_view_node(v, c->nodes[i]) == NULL)
			return forbid(out, CA_NOT_FOUND,
			    "there is no node %llu",
			    (unsigned long long)c->nodes[i]);
	return check_level(v->level, CA_LEVEL_1_3, "a suspension of issuers",
	    CA_BAD_FORMAT, out);
}

/* A removed node gets no new issuer. */
static bool has_ended(const struct ca *ca, const struct ca_view *v, uint64_t id)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (v->issuers[i].node == id &&
		    ca_issuer_needs_void_crl(
			v, &v->issuers[i], ca->meta.time_ms / 1000))
			return false;
	return !ca_has_right(ca_who(v, id), CA_IS_MEMBER);
}

/* A suspension that has ended still shows that its cluster was stolen.  Half of
 * the list stays free for the suspensions in journals. */
static bool needs_room(const struct ca_view *v, const struct suspensions *all,
    const struct ca_suspend *next)
{
	return v->level < CA_LEVEL_1_4 || all->n + next->n > CA_LIST_MAX / 2;
}

enum code suspend_apply(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	const struct ca_suspend *s = &c->u.suspend;
	struct suspensions all = v->suspended;
	uint64_t since_ms = ca->meta.time_ms;
	enum code rc;

	if (!suspend_check(v, s, out))
		return E_OK;
	if (ca->received_ms != 0 && ca->blocks_ms < since_ms)
		since_ms = ca->blocks_ms;
	for (size_t i = 0; i < v->suspended.n; i++)
		if (needs_room(v, &all, s) &&
		    has_ended(ca, v, v->suspended.v[i].node))
			suspensions_remove(&all, v->suspended.v[i].node);
	/* A journal may be merged after the node was restored. */
	for (size_t i = 0; i < s->n; i++)
		if (!suspensions_put(
			&all, (struct suspension){ca_who(v, s->nodes[i]).now,
				  since_ms, ca->at}))
			return refuse(out, CA_CONFLICT,
			    "at most %d nodes can be suspended; revoke the "
			    "issuers of some",
			    CA_LIST_MAX);
	rc = thefts_suspend(ca, v, s, e);
	return rc == E_OK ? suspend_put(ca, &all, e) : rc;
}

enum code suspend_lift(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	const struct ca_suspend *s = &c->u.suspend;
	struct suspensions all = v->suspended;
	enum code rc;

	if (!suspend_check(v, s, out))
		return E_OK;
	for (size_t i = 0; i < s->n; i++) {
		const struct suspension *one =
		    suspensions_find(&v->suspended, s->nodes[i]);

		if (one == NULL)
			return refuse(out, CA_NOT_FOUND,
			    "node %llu is not suspended",
			    (unsigned long long)s->nodes[i]);
		if (one->index > s->index)
			return refuse(out, CA_CONFLICT,
			    "node %llu was suspended again after this lift was "
			    "requested; review that with `quorate audit` "
			    "before "
			    "you request another",
			    (unsigned long long)one->node);
		if (v->level >= CA_LEVEL_1_4 &&
		    ca_suspension_is_final(v, one->node, ca_time_ms(ca) / 1000))
			return refuse(out, CA_CONFLICT, SUSPENSION_IS_FINAL,
			    (unsigned long long)one->node);
		suspensions_remove(&all, s->nodes[i]);
	}
	rc = thefts_lift(ca, v, s, e);
	return rc == E_OK ? suspend_put(ca, &all, e) : rc;
}
