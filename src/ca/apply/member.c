/* member.c -- who is a member of raft, and who votes. */
#include "ca/apply/gains.h"
#include "ca/internal.h"

/* Nobody becomes a learner who votes: the rest could lose its majority for
 * good. */
static bool operators_allow(const struct ca_node *n, enum ca_member to)
{
	switch (to) {
	case CA_MEMBER_NONE: return n->removed;
	case CA_MEMBER_LEARNER:
		return !n->removed && n->member == CA_MEMBER_NONE;
	case CA_MEMBER_VOTER:
		return !n->removed && n->member == CA_MEMBER_LEARNER;
	}
	return false;
}

/* One that is down would have a vote that nobody gets: with it, a leader that
 * lies could take the others' majority for good.  A head from the future is as
 * good as none. */
static enum code check_seen(const struct ca *ca, const struct ca_view *v,
    const struct ca_node *n, const struct ca_set_member *s,
    struct ca_result *out, struct err *e)
{
	uint64_t now_ms = ca->meta.time_ms, at_ms = s->head.time_ms;
	enum code rc = E_OK;
	struct buf text;

	buf_init(&text);
	if (!ca_head_text(&text, v->trust_domain, &s->head))
		rc = err_nomem(e);
	else if (at_ms > now_ms || now_ms - at_ms > CA_SEEN_MS ||
		 !ca->crypto.verify_log(
		     ca->crypto.ctx, n->log_key, buf_span(&text), s->sig))
		rc = refuse(out, CA_NOT_ALLOWED,
		    "node %llu has not signed a tree head from the last minute "
		    "of the log",
		    (unsigned long long)s->node);
	buf_free(&text);
	return rc;
}

static bool settles(const struct ca_view *v, const struct ca_set_member *s)
{
	return s->node == 0 && s->to == CA_MEMBER_NONE &&
	       v->level >= CA_LEVEL_1_3;
}

enum code ca_may_become(struct ca *ca, const struct ca_set_member *s,
    struct ca_result *out, struct err *e)
{
	const struct ca_node *had;
	const struct ca_view *v;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK)
		return rc;
	if (settles(v, s))
		return v->settled_index == 0 ? E_OK
					     : refuse(out, CA_REPEATED, "%s", "");
	had = ca_view_node(v, s->node);
	/* Genesis says that its node votes, and raft's first entry as well. */
	if (had != NULL && had->member == s->to)
		return refuse(out, CA_REPEATED, "%s", "");
	if (had == NULL || !operators_allow(had, s->to))
		return refuse(out, CA_NOT_ALLOWED,
		    "no operator has authorized this membership change for "
		    "node %llu",
		    (unsigned long long)s->node);
	if (s->to != CA_MEMBER_VOTER ||
	    (v->level >= CA_LEVEL_1_4 &&
		!ca_gain_check(v, s->node, "become a voter", out)))
		return E_OK;
	return check_seen(ca, v, had, s, out, e);
}

static enum code change(struct ca *ca, const struct ca_view *v,
    const struct ca_set_member *s, struct err *e)
{
	struct ca_node next = *ca_view_node(v, s->node);
	enum code rc = v->settled_index != 0
			   ? state_del(ca, CA_T_META, span_str(META_SETTLED), e)
			   : E_OK;

	next.member = s->to;
	return rc == E_OK ? put_node(ca, &next, e) : rc;
}

enum code apply_member(struct ca *ca, const struct ca_set_member *s,
    struct span raw, struct record_row *row, struct ca_result *out,
    struct err *e)
{
	const struct ca_view *v;
	uint8_t index[8];
	enum code rc = ca_may_become(ca, s, out, e);

	if (rc != E_OK || out->outcome != CA_OK ||
	    (rc = view_current(ca, &v, e)) != E_OK)
		return rc;
	rc = settles(v, s)
		 ? put_meta(ca, META_SETTLED, number_key(index, ca->at), e)
		 : change(ca, v, s, e);
	return rc == E_OK ? chain_extend(ca, raw, row, e) : rc;
}
