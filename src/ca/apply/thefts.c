#include "ca/apply/thefts.h"

#include <stdlib.h>

#include "base/scope.h"
#include "ca/apply/block.h"
#include "ca/apply/custody.h"
#include "ca/apply/standing.h"
#include "ca/apply/suspend.h"
#include "ca/internal.h"
#include "ca/model/istiod_names.h"
#include "ca/apply/trust_walk.h"

/* An istiod renews its certificate at least weekly, but a cluster may have been
 * down for some time before its node is suspended. */
#define ISTIOD_RECENT_MS (30 * 86400000ULL)
#define ISTIOD_RECORDS_MAX 1024

/* ---- What the thief could reach ---- */

/* The name of a delegated issuer is CLUSTER.istiod. */
bool theft_reaches(const struct ca_view *v, const struct ca_issuer *is,
    const struct ca_node *n)
{
	struct ca_node member = *n;
	struct span rest = is->name;

	member.removed = false;
	if (ca_is_shared(is))
		return ca_custody_names(ca_custody_of(v, is), &member);
	return ca_is_delegated(is) && !ca_is_former(is) &&
	       span_eq(name_next_part(&rest, '.'), n->cluster);
}

bool theft_has_reached(
    const struct ca_view *v, const struct theft *t, const struct ca_issuer *is)
{
	const struct ca_node *n = ca_view_node(v, t->node);
	bool has = n != NULL && theft_reaches(v, is, n);

	for (size_t i = 0; !has && i < CA_LIST_MAX; i++)
		has = t->exposed[i] != 0 &&
		      (n = ca_view_node(v, t->exposed[i])) != NULL &&
		      theft_reaches(v, is, n);
	return has;
}

struct istiods {
	bool there, elsewhere;
};

static enum code note_istiod(const struct ca *ca, const struct ca_record *r,
    struct span cluster, struct istiods *seen, struct err *e)
{
	struct ca_entry *en = malloc(sizeof(*en));
	struct wire_memory *mem = NULL;
	enum code rc;

	if (en == NULL)
		return err_nomem(e);
	rc = ca->crypto.decode(r->raw, en, &mem, e);
	if (rc == E_OK && en->kind == CA_ISSUE &&
	    en->u.issue.profile == CA_PROFILE_NAMED) {
		seen->there |= span_eq(en->u.issue.cluster, cluster);
		seen->elsewhere |= !span_eq(en->u.issue.cluster, cluster);
	}
	ca->crypto.release(mem);
	free(en);
	return rc;
}

/* Goes by the newest serving certificates of istiod. */
static enum code find_istiods(const struct ca *ca, const struct ca_view *v,
    struct span cluster, struct istiods *seen, struct err *e)
{
	const struct ca_profile *p =
	    ca_view_profile(v, span_str(ISTIOD_PROFILE));
	CLEANUP(buf_free) struct buf uri = {0};
	struct ca_record r = {.index = ca_applied(ca) + 1};
	struct spiffe_id id;
	enum code rc;

	if (p == NULL || p->accounts_n == 0 ||
	    !account_parse(p->accounts[0], &id))
		return E_OK;
	rc = spiffe_format(&uri, v->trust_domain, id.ns, id.sa, e);
	for (int i = 0; rc == E_OK && !seen->there && i < ISTIOD_RECORDS_MAX;
	     i++) {
		rc = ca_record_prev(ca, buf_span(&uri), r.index, &r, e);
		if (rc != E_OK || r.time_ms + ISTIOD_RECENT_MS < ca_time_ms(ca))
			break;
		rc = note_istiod(ca, &r, cluster, seen, e);
	}
	return rc == E_NOTFOUND ? E_OK : rc;
}

static bool has_delegated_issuer(
    const struct ca_view *v, const struct ca_node *n)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (ca_is_delegated(&v->issuers[i]) &&
		    theft_reaches(v, &v->issuers[i], n))
			return true;
	return false;
}

/* An istiod's token reads the other clusters' Secrets, and so their seal keys.
 * Only a cluster that the log shows to be a remote is taken to have had none.
 * A removed node counts, because the theft is older than the suspension.
 */
static enum code list_exposed(const struct ca *ca, const struct ca_view *v,
    const struct ca_node *stolen, struct theft *t, struct err *e)
{
	struct istiods seen = {.there = has_delegated_issuer(v, stolen)};
	size_t n = 0;
	enum code rc = find_istiods(ca, v, stolen->cluster, &seen, e);

	if (rc != E_OK || (seen.elsewhere && !seen.there))
		return rc;
	for (size_t i = 0; i < v->nodes_n && n < CA_LIST_MAX; i++)
		if ((ca_node_has_doors(&v->nodes[i]) ||
			ca_node_can_pass(
			    v, v->nodes[i].id, t->time_ms / 1000)) &&
		    v->nodes[i].id != stolen->id)
			t->exposed[n++] = v->nodes[i].id;
	return E_OK;
}

/* A node that is down keeps its copies when the policy turns them off. */
static void note_copies(void *had, const struct ca_admin *c, uint64_t index)
{
	(void)index;
	*(bool *)had |=
	    c->kind == CA_ADMIN_SET_POLICY && c->u.set_policy.key_copies;
}

enum code theft_survey(const struct ca *ca, const struct ca_view *v,
    uint64_t node, struct theft *out, struct err *e)
{
	const struct ca_node *stolen = ca_view_node(v, node);
	const struct ca_upstream *upstreams[2];
	bool has_shared = false, had_copies = v->policy.key_copies;
	enum code rc =
	    had_copies ? E_OK : trust_walk(ca, note_copies, &had_copies, e);

	*out = (struct theft){.node = node,
	    .time_ms = ca_time_ms(ca),
	    .corporate = ca_view_upstreams(v, upstreams) > 0};
	for (size_t i = 0; i < v->operators_n; i++)
		if (!v->operators[i].removed &&
		    span_eq_str(v->operators[i].name, CA_BACKUP_OPERATOR))
			sha256_of(out->backup_key, v->operators[i].spki);
	if (rc == E_OK && stolen != NULL && had_copies)
		rc = list_exposed(ca, v, stolen, out, e);
	/* The holders of a shared issuer's key can change later. */
	for (size_t i = 0; i < v->issuers_n; i++)
		has_shared |= ca_is_shared(&v->issuers[i]) &&
			      theft_has_reached(v, out, &v->issuers[i]);
	out->declined = has_shared ? 0 : 1 << OWED_SHARED_KEY;
	return rc;
}

/* ---- The row ---- */

static bool has_node(struct span row, uint64_t node)
{
	for (struct theft t; theft_next(&row, &t);)
		if (t.node == node)
			return true;
	return false;
}

bool theft_is_recorded(const struct ca_view *v, uint64_t node)
{
	return has_node(v->thefts, node);
}

static enum code put(struct ca *ca, const struct buf *row, struct err *e)
{
	const size_t most = (size_t)THEFTS_MAX * THEFT_LEN;
	size_t dropped = row->len > most ? row->len - most : 0;
	enum code rc = buf_check(row, e);

	view_changed(ca);
	if (rc != E_OK)
		return rc;
	return row->len == 0
		   ? state_del(ca, CA_T_META, span_str(META_THEFTS), e)
		   : put_meta(ca, META_THEFTS,
			 span_of(row->p + dropped, row->len - dropped), e);
}

enum code thefts_suspend(struct ca *ca, const struct ca_view *v,
    const struct ca_suspend *c, struct err *e)
{
	CLEANUP(buf_free) struct buf row = {0};
	enum code rc;

	if (v->level < CA_LEVEL_1_4)
		return E_OK;
	buf_add_span(&row, v->thefts);
	for (size_t i = 0; i < c->n; i++) {
		uint64_t node = ca_who(v, c->nodes[i]).now;
		struct theft t;

		if (has_node(buf_span(&row), node))
			continue;
		if ((rc = theft_survey(ca, v, node, &t, e)) != E_OK)
			return rc;
		t.index = ca->at;
		theft_write(&row, &t);
	}
	return put(ca, &row, e);
}

enum code thefts_lift(struct ca *ca, const struct ca_view *v,
    const struct ca_suspend *c, struct err *e)
{
	CLEANUP(buf_free) struct buf row = {0};
	struct span rest = v->thefts;

	if (rest.len == 0)
		return E_OK;
	for (struct theft t; theft_next(&rest, &t);) {
		bool lifted = false;

		for (size_t i = 0; i < c->n; i++)
			lifted |= c->nodes[i] == t.node;
		if (!lifted)
			theft_write(&row, &t);
	}
	return put(ca, &row, e);
}

/* ---- Declining a step ---- */

/* False: the step is not one of that theft. */
static bool decline(struct theft *t, struct owed step)
{
	bool found = false;

	if (step.kind != OWED_EXPOSED_NODE) {
		found = step.node ==
			(step.kind == OWED_BLOCKED_CLUSTER ? t->node : 0);
		t->declined |= (uint8_t)(found << step.kind);
		return found;
	}
	for (size_t i = 0; step.node != 0 && i < CA_LIST_MAX; i++)
		if (t->exposed[i] == step.node) {
			t->exposed[i] = 0;
			found = true;
		}
	return found;
}

enum code thefts_decline(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	const struct ca_decline *d = &c->u.decline;
	CLEANUP(buf_free) struct buf row = {0};
	struct span rest = v->thefts;
	char id[OWED_ID_SIZE];
	bool found = false;

	if (!check_level(v->level, CA_LEVEL_1_4, "declining a step",
		CA_BAD_FORMAT, out) ||
	    !revoke_check_comment(d->comment, out))
		return E_OK;
	if (d->step.kind == OWED_STOLEN_NODE)
		return refuse(out, CA_NOT_ALLOWED,
		    "a suspension is made final or lifted, and not declined");
	for (struct theft t; theft_next(&rest, &t);) {
		found |= t.index <= d->index && decline(&t, d->step);
		theft_write(&row, &t);
	}
	return found ? put(ca, &row, e)
		     : refuse(out, CA_NOT_FOUND,
			   "no suspension from before this request has the "
			   "step %s; see `quorate status`",
			   owed_id(id, d->step));
}
