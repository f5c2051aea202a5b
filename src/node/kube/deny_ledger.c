#include "node/kube/deny_ledger.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/list.h"
#include "base/text.h"
#include "json/json.h"
#include "node/core/node.h"
#include "node/kube/deny_lift.h"
#include "node/kube/exposed.h"
#include "node/offline/lacking.h"

#define READ_MS 10 /* of a turn, for the acts and again for the journal */
#define JUDGE_MS 1000

struct deny_row {
	struct deny_history history;
	uint64_t needless_ms; /* since when CRLs cover it, monotonic; or 0 */
	uint64_t needless_unix_ms; /* the same, for people */
	bool lifted_offline;       /* its rule may have gone before the merge */
};

/* Each of the functions that return bool fails only for lack of memory. */
static bool set_add(json_t **set, const char *rule, json_t *value)
{
	if (*set == NULL)
		*set = json_object();
	return json_object_set_new(*set, rule, value) == 0;
}

static void set_replace(struct deny_ledger *l, json_t **set, json_t *with)
{
	l->edition += *set != with && !json_equal(*set, with);
	json_decref(*set);
	*set = with;
}

/* ---- Operators' commands ---- */

static struct deny_row *row_of(struct deny_ledger *l, const char *rule)
{
	const json_t *at = json_object_get(l->positions, rule);
	struct deny_row *rows;

	if (at != NULL)
		return &l->rows[json_integer_value(at)];
	rows = list_grow(l->rows, l->rows_n, &l->rows_cap, sizeof(*rows));
	if (rows == NULL)
		return NULL;
	l->rows = rows;
	if (!set_add(&l->positions, rule, json_integer((json_int_t)l->rows_n)))
		return NULL;
	rows[l->rows_n] = (struct deny_row){0};
	return &rows[l->rows_n++];
}

static bool note_lift(
    struct deny_ledger *l, const char *rule, const struct ca_revoke *r)
{
	json_t *ids = deny_journal_named(r);

	if (l->lifted == NULL)
		l->lifted = json_object();
	return set_add(&l->ended, rule, ids) &&
	       json_object_update(l->lifted, ids) == 0;
}

static bool is_lifted(const struct deny_ledger *l, const uint8_t *id)
{
	char text[2 * BLOCK_ID_LEN + 1];

	hex_encode(text, id, BLOCK_ID_LEN);
	return json_object_get(l->lifted, text) != NULL;
}

/* A blocked namespace may have its certificates revoked by a later command. */
static bool note_logged(struct deny_ledger *l, const struct ca_admin *c,
    const struct ca_trust_entry *act, const struct ca_entry *en)
{
	const struct ca_revoke *r = &c->u.revoke;
	bool selects = r->by == CA_REVOKE_MANY;
	char rule[DENY_RULE_SIZE];
	struct deny_row *row;

	if (!deny_rule_of(rule, l->blocks.trust_domain,
		selects ? CA_REVOKE_NAMESPACE : r->by,
		selects ? r->many.ns : r->what))
		return true;
	if ((row = row_of(l, rule)) == NULL)
		return false;
	if (c->kind == CA_ADMIN_LIFT_BLOCK) {
		row->history.lifted = act->index;
		row->lifted_offline = en->offline_ms != 0;
		return note_lift(l, rule, r);
	}
	if (!selects || row->history.lifted == 0) {
		/* A journaled block follows its lift into the log. */
		bool lifted = is_lifted(l, en->u.admin.nonce);

		*row = (struct deny_row){.history = {.revoked = act->index,
					     .lifted = lifted ? act->index : 0,
					     .revoked_ms = act->time_ms},
		    .lifted_offline = lifted && row->lifted_offline};
		l->blocks.revoked = act->index;
	}
	return true;
}

static bool note_journaled(struct deny_ledger *l, const struct ca_admin *c,
    const struct ca_envelope *env)
{
	const struct ca_revoke *r = &c->u.revoke;
	char rule[DENY_RULE_SIZE];

	if (!deny_rule_of(rule, l->blocks.trust_domain, r->by, r->what))
		return true;
	l->blocks.journaled_at = l->blocks.applied;
	l->edition++;
	l->judge_ms = 0;
	return deny_journal_note(&l->journal, rule, c, env->nonce);
}

/* act: NULL for an entry of the journal. */
static enum code note_entry(struct deny_ledger *l, struct span raw,
    const struct ca_trust_entry *act, struct err *e)
{
	struct ca_entry *en = malloc(sizeof(*en));
	struct wire_memory *mem = NULL;
	enum code rc;

	if (en == NULL)
		return err_nomem(e);
	rc = wire_entry_decode(raw, en, &mem, e);
	for (size_t i = 0;
	     rc == E_OK && en->kind == CA_ADMIN && i < en->u.admin.commands_n;
	     i++) {
		const struct ca_admin *c = &en->u.admin.commands[i];

		if ((c->kind == CA_ADMIN_REVOKE ||
			c->kind == CA_ADMIN_LIFT_BLOCK) &&
		    !(act != NULL ? note_logged(l, c, act, en)
				  : note_journaled(l, c, &en->u.admin)))
			rc = err_nomem(e);
	}
	wire_free(mem);
	free(en);
	return rc;
}

/* E_NOTFOUND: all are read. */
static enum code read_acts(struct deny_ledger *l, struct node *n, struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + READ_MS, revoked;
	struct ca_trust_entry act;
	enum code rc;

	do {
		rc = ca_act_next(n->ca, l->act, &act, &revoked, e);
		if (rc != E_OK ||
		    (rc = note_entry(l, act.raw, &act, e)) != E_OK)
			return rc;
		l->act = act.index;
		json_decref(l->standing);
		l->standing = NULL;
	} while (clock_mono_ms() < until_ms);
	return E_OK;
}

/* Likewise.  A damaged record has an alarm of its own. */
static enum code read_journal(
    struct deny_ledger *l, struct node *n, struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + READ_MS;
	struct buf entry = {0};
	enum code rc;

	if (offline_waiting(n) == 0) {
		deny_journal_clear(&l->journal);
		set_replace(l, &l->blocks.accepted, NULL);
		l->blocks.journaled_at = l->journal_cursor = 0;
		return E_NOTFOUND;
	}
	do {
		uint64_t next = l->journal_cursor;

		buf_clear(&entry);
		if ((rc = offline_next(n, &next, &entry, e)) == E_OK)
			rc = note_entry(l, buf_span(&entry), NULL, e);
		if (rc == E_CORRUPT)
			rc = E_OK;
		if (rc == E_OK)
			l->journal_cursor = next;
	} while (rc == E_OK && clock_mono_ms() < until_ms);
	buf_free(&entry);
	return rc;
}

/* ---- Blocks and lifts ---- */

static enum code read_blocks(
    struct deny_ledger *l, const struct ca *ca, struct err *e)
{
	uint8_t key[CA_BLOCK_KEY_LEN] = {0};
	json_t *rules = json_object();
	char rule[DENY_RULE_SIZE];
	struct ca_block b;
	enum code rc = E_OK;

	while (rc == E_OK && (rc = ca_block_next(ca, key, &b, e)) == E_OK)
		if (deny_rule_of(rule, l->blocks.trust_domain, b.by, b.what) &&
		    !set_add(&rules, rule, deny_journal_ids(&b)))
			rc = err_nomem(e);
	if (rc != E_NOTFOUND) {
		json_decref(rules);
		return rc;
	}
	l->standing = rules;
	l->judge_ms = 0;
	return E_OK;
}

/* Will its removed node's last CRL do, and does every node publish that? */
static bool is_final(struct node *n, const struct deny_crl *one)
{
	struct crl_rows rows = {0};
	bool known = one->removed != 0 && one->complete_upto == UINT64_MAX &&
		     one->crl->signed_index <= exposed_published(n) &&
		     lacking_rows(n, one->crl, &rows, NULL) == E_OK;

	free(rows.v);
	return known && rows.n == 0;
}

/* No certificate outlives its issuer's last CRL.  An heir's is listed once more
 * while a lost journal may have valid certificates.  The caller frees out->v.
 */
static bool list_crls(struct node *n, struct deny_crls *out)
{
	const struct ca_view *v = n->view;
	uint64_t now_s = ca_time_ms(n->ca) / 1000;

	*out =
	    (struct deny_crls){.v = calloc(2 * v->crls_n + 1, sizeof(*out->v))};
	for (size_t i = 0; out->v != NULL && i < v->crls_n; i++) {
		const struct ca_crl *c = &v->crls[i];
		const struct ca_issuer *is = ca_view_issuer(v, c->issuer);
		const struct ca_node *owner =
		    is == NULL ? NULL : ca_view_node(v, is->node);
		struct lost_journal lost;

		if (owner == NULL || c->next_s < now_s ||
		    !ca_crl_goes_on(is, now_s))
			continue;
		out->v[out->n] =
		    (struct deny_crl){is, c, windows_complete_upto(n, c),
			owner->removed ? owner->id : 0};
		out->n += !is_final(n, &out->v[out->n]);
		if ((lost = windows_lost_journal(n, owner->id)).node != 0)
			out->v[out->n++] = (struct deny_crl){
			    is, c, lost.complete_upto, lost.node};
	}
	return out->v != NULL;
}

struct verdicts {
	const struct deny_crls *crls;
	uint64_t published;
	struct span lacking; /* exposed_cluster */
	const json_t *standing, *ended;
	json_t *logged, *released, *held, *after_lift;
};

/* When the rule goes at the latest, if that CRL never changes. */
static uint64_t held_until_s(const struct node *n, const struct deny_crl *one,
    const struct deny_history *h)
{
	uint64_t most_s = h->revoked_ms / 1000 + CA_CRL_LIFE_S;
	uint64_t last_s = one->removed != 0
			      ? windows_last_expiry_ms(n, one->removed) / 1000
			      : 0;

	return last_s != 0 && last_s < most_s ? last_s : most_s;
}

/* For a rule that waits for that CRL, as deny_lift_need() says. */
static json_t *held_for(const struct node *n, const struct deny_crl *one,
    const struct deny_history *h)
{
	const struct ca_issuer *is = one->issuer;
	const struct ca_node *gone = ca_view_node(n->view, one->removed);
	json_t *until = json_time_s(held_until_s(n, one, h));

	if (gone == NULL)
		return json_pack("{s:o, s:o}", "until", until, "why",
		    json_sprintf("not every node publishes a current CRL of "
				 "issuer %.*s",
			SPAN_ARG(is->name)));
	/* Its heir signs for healthy workloads with that issuer. */
	if (gone->id != is->node)
		return json_pack("{s:o, s:o}", "until", until, "why",
		    json_sprintf(
			"node %llu (%.*s) may have certified it offline "
			"before it lost its volume",
			(unsigned long long)gone->id, SPAN_ARG(gone->cluster)));
	return json_pack("{s:o, s:o, s:o}", "until", until, "why",
	    json_sprintf("the removed node %llu (%.*s) may have certified it",
		(unsigned long long)gone->id, SPAN_ARG(gone->cluster)),
	    "removed_issuer", json_hex(is->key_id, CA_KEY_ID_LEN));
}

/* Standing blocks are judged too, so that the lift of an old one need not wait.
 * Proxies get as long to load a CRL as they get for a new issuer's. */
static bool judge_row(struct verdicts *v, const struct node *n,
    const char *rule, struct deny_row *row)
{
	uint64_t now_ms = clock_mono_ms();
	const struct deny_crl *waits;
	enum deny_need need = deny_lift_need(v->crls, &row->history,
	    v->lacking.len > 0 ? 0 : v->published, ca_time_ms(n->ca), &waits);
	/* That namespace may also have lost CRLs that it had. */
	bool exposed = v->lacking.len > 0 && need != DENY_NEEDLESS;

	if (need == DENY_NEEDED || exposed)
		row->needless_ms = 0;
	else if (need == DENY_NEEDLESS && row->needless_ms == 0) {
		row->needless_ms = now_ms;
		row->needless_unix_ms = clock_unix_ms();
	}
	if (json_object_get(v->standing, rule) != NULL)
		return need != DENY_NEEDED || waits->removed == 0 ||
		       set_add(&v->after_lift, rule,
			   held_for(n, waits, &row->history));
	if (row->history.lifted == 0)
		return true;
	if (need == DENY_NEEDED && !row->lifted_offline &&
	    !set_add(
		&v->logged, rule, json_incref(json_object_get(v->ended, rule))))
		return false;
	if (exposed)
		return set_add(&v->held, rule,
		    json_pack("{s:o}", "why",
			json_sprintf("a namespace in cluster %.*s lacks the "
				     "CRLs; `quorate cert show` of a revoked "
				     "certificate names it",
			    SPAN_ARG(v->lacking))));
	if (row->needless_ms == 0 && waits != NULL)
		return set_add(
		    &v->held, rule, held_for(n, waits, &row->history));
	if (now_ms - row->needless_ms < n->view->policy.issuer_settle_ms)
		return set_add(&v->held, rule,
		    json_pack("{s:o, s:s}", "until",
			json_time_s((row->needless_unix_ms +
					n->view->policy.issuer_settle_ms) /
				    1000),
			"why", "proxies may not have loaded the CRLs yet"));
	return set_add(&v->released, rule, json_true());
}

static enum code judge_by(struct deny_ledger *l, struct node *n,
    const struct deny_crls *crls, struct err *e)
{
	struct verdicts v = {.crls = crls,
	    .published = exposed_published(n),
	    .standing = l->standing,
	    .ended = l->ended,
	    .logged = json_copy(l->standing)};
	json_t *accepted = NULL;
	uint64_t merged = deny_lift_merged(crls, false);
	uint64_t lost = deny_lift_merged(crls, true);
	bool ok = v.logged != NULL;
	const char *rule;
	json_t *at;

	v.lacking = exposed_cluster(n); /* after `published` */
	json_object_foreach(l->positions, rule, at)
	{
		ok &= judge_row(&v, n, rule, &l->rows[json_integer_value(at)]);
	}
	ok &=
	    deny_journal_judge(&l->journal, n, l->standing, &accepted, &v.held);
	if (ok)
		set_replace(l, &l->blocks.accepted, accepted);
	else
		json_decref(accepted);
	set_replace(l, &l->blocks.logged, v.logged);
	set_replace(l, &l->blocks.released, v.released);
	set_replace(l, &l->held, v.held);
	set_replace(l, &l->after_lift, v.after_lift);
	l->edition += merged != l->blocks.merged || lost != l->blocks.lost;
	l->blocks.lost = lost;
	l->blocks.merged = merged;
	if (!ok)
		return err_nomem(e);
	l->judge_ms = clock_mono_ms() + JUDGE_MS;
	return E_OK;
}

static enum code judge(struct deny_ledger *l, struct node *n, struct err *e)
{
	struct deny_crls crls;
	enum code rc =
	    list_crls(n, &crls) ? judge_by(l, n, &crls, e) : err_nomem(e);

	free(crls.v);
	return rc;
}

enum code deny_ledger_follow(
    struct deny_ledger *l, struct node *n, struct err *e)
{
	enum code rc;

	l->blocks.trust_domain = span_str(n->datadir.config.trust_domain);
	l->blocks.applied = ca_applied(n->ca);
	l->reading = true;
	if ((rc = read_acts(l, n, e)) != E_NOTFOUND)
		return rc;
	if (l->standing == NULL && (rc = read_blocks(l, n->ca, e)) != E_OK)
		return rc;
	if ((rc = read_journal(l, n, e)) != E_OK && rc != E_NOTFOUND)
		return rc;
	l->reading = rc == E_OK;
	return clock_mono_ms() >= l->judge_ms ? judge(l, n, e) : E_OK;
}

void deny_ledger_free(struct deny_ledger *l)
{
	json_decref(l->blocks.accepted);
	json_decref(l->blocks.logged);
	json_decref(l->blocks.released);
	json_decref(l->held);
	json_decref(l->after_lift);
	json_decref(l->standing);
	json_decref(l->ended);
	json_decref(l->lifted);
	json_decref(l->positions);
	deny_journal_clear(&l->journal);
	free(l->rows);
}
