/* sweep.c -- Applies a revocation to the records that were logged before it, as
 * cover.c does to those that are logged after it.  Level 8 (ADR 87).
 *
 * A parent is logged before its renewals, so one pass in the order of the log
 * finds them all.  An entry does one portion, and each CRL that is frozen later
 * does the next. */
#include <stdlib.h>

#include "ca/apply/ancestors.h"
#include "ca/apply/cover.h"
#include "ca/apply/offline_crl.h"
#include "ca/apply/standing.h"
#include "ca/model/holders.h"
#include "ca/model/scopes.h"
#include "ca/state/long_lived.h"

/* A portion's work, in rows read.  To decode one and find its parent counts as
 * JUDGE_WORK more. */
#define PORTION_WORK 200000
#define JUDGE_WORK 10

struct sweep {
	struct ca *ca;
	uint8_t key[LATE_KEY_LEN];
	struct late_row row;
	struct cover cover; /* borrows from row */
	struct ca_result *out;
	uint64_t work;
	struct ca_entry entry; /* scratch */
};

/* Before row.dense, only istiod's and long-lived certificates can matter. */
static enum code next_record(
    struct sweep *s, struct record_row *out, struct err *e)
{
	uint64_t next = s->row.next;
	uint64_t first =
	    s->row.dense > s->ca->pruned ? s->row.dense : s->ca->pruned + 1;

	for (int kind = 0; kind < 2 && next < first; kind++) {
		enum code rc = kind == 0 ? serving_next(s->ca, next, out, e)
					 : long_lived_next(
					       s->ca, SPAN_EMPTY, next, out, e);

		if (rc != E_OK && rc != E_NOTFOUND)
			return rc;
		if (rc == E_OK && out->record.index < first)
			first = out->record.index;
	}
	return record_row_seek(
	    s->ca, next > first ? next : first, false, out, e);
}

/* The walk of revoke.c takes the certificates of a blocked identity, pod or
 * machine, but cannot end at a time.  So after a lift the sweep does that. */
static bool replaces_walk(const struct ca *ca, const struct cover *c)
{
	return ca->meta.level >= CA_LEVEL_1_3 && c->until_ms != COVER_NEVER &&
	       c->by != CA_REVOKE_MANY && !scope_is_kind(c->by);
}

/* Saves decoding.  A renewal has the identity and the holders of its parent. */
static bool may_matter(const struct sweep *s, const struct record_row *row)
{
	const struct cover *c = &s->cover;

	if (row->identity.len == 0)
		return false;
	if (s->row.descendants != 0)
		return row->parent.len != 0 &&
		       row->not_after_s >= s->ca->meta.time_ms / 1000;
	if (c->by == CA_REVOKE_IDENTITY)
		return row->pod.len == 0 || row->profile.len != 0 ||
		       holders_read(row->pod).agent.len != 0 ||
		       (replaces_walk(s->ca, c) &&
			   span_eq(row->identity, c->what));
	if (c->by != CA_REVOKE_MANY)
		return true;
	return row->not_after_s + CA_CRL_LIFE_S >= c->until_ms / 1000 &&
	       (c->select->ns.len == 0 ||
		   span_eq(c->select->ns, spiffe_namespace_of(row->identity)));
}

/* E_OK or E_NOTFOUND.  A record after the revocation's was judged on entry. */
static enum code is_covered(
    struct sweep *s, const struct record_row *row, struct err *e)
{
	struct wire_memory *mem = NULL;
	struct ca_select select = s->row.select;
	struct cover cover = s->cover;
	struct cover_cert cert;
	enum code rc;

	if (row->record.index > get_u64be(s->key + 1))
		return E_NOTFOUND;
	cover.select = &select;
	if ((rc = ancestors_widen(s->ca, row, &select, &s->work, e)) != E_OK ||
	    (rc = s->ca->crypto.decode(row->record.raw, &s->entry, &mem, e)) !=
		E_OK)
		return rc;
	cert = cover_cert_of(&s->entry.u.issue, row->pod, row->record.time_ms);
	rc = covers(&cover, &cert) ? E_OK : E_NOTFOUND;
	s->ca->crypto.release(mem);
	return rc;
}

/* E_OK with the reason, or E_NOTFOUND. */
static enum code renews_revoked(const struct sweep *s,
    const struct record_row *row, enum ca_reason *reason, struct err *e)
{
	struct record_row parent;
	enum code rc = record_row_by_serial(s->ca, row->parent, &parent, e);

	return rc == E_OK ? cover_known(s->ca, &parent, reason, e) : rc;
}

static uint64_t node_of(const struct ca_view *v, const struct record_row *row)
{
	const struct ca_issuer *is = ca_view_issuer(v, row->issuer.p);

	return is != NULL ? is->node : 0;
}

/* By the standing of the issuers now, so a lift ends what is left of it.  What
 * the suspended node has renewed from a descendant goes with that one. */
static enum code judge_descent(
    struct sweep *s, const struct record_row *row, struct err *e)
{
	const struct ca_select *ended = &s->row.select;
	enum ca_reason reason = DESCENT_REASON;
	const struct ca_view *v;
	struct descent d;
	enum code rc = ancestors_descent(s->ca, row, &d, &s->work, e);

	if (rc != E_OK || d.n == 0 || (rc = view_current(s->ca, &v, e)) != E_OK)
		return rc;
	if ((ended->issuers_n > 0 &&
		!descent_is_selected(descent_span(&d), ended)) ||
	    !descent_is_ended(
		descent_span(&d), row->issuer.p, v, &v->suspended)) {
		s->work++;
		rc = ca_is_suspended(ca_who(v, node_of(v, row)))
			 ? renews_revoked(s, row, &reason, e)
			 : E_NOTFOUND;
	}
	if (rc != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	return revoke_late(s->ca, row, reason, s->out, e);
}

static enum code judge(
    struct sweep *s, const struct record_row *row, struct err *e)
{
	enum ca_reason reason = s->cover.reason;
	enum code rc = is_covered(s, row, e);

	s->work += JUDGE_WORK;
	if (rc == E_NOTFOUND && row->parent.len != 0)
		rc = renews_revoked(s, row, &reason, e);
	if (rc != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	return cover_revoke(s->ca, row, reason, s->out, e);
}

static enum code portion(struct sweep *s, struct err *e)
{
	const struct span key = span_of(s->key, sizeof(s->key));
	struct record_row row;
	enum code rc;

	s->cover = cover_from_row(&s->row);
	while ((rc = next_record(s, &row, e)) == E_OK &&
	       s->work++ < PORTION_WORK && s->ca->undo_n < CA_PORTION) {
		s->row.next = row.record.index + 1;
		if (!may_matter(s, &row))
			continue;
		rc = s->row.descendants != 0 ? judge_descent(s, &row, e)
					     : judge(s, &row, e);
		if (rc != E_OK)
			return rc;
	}
	if (rc == E_NOTFOUND)
		return state_del(s->ca, CA_T_LATE, key, e);
	if (rc == E_OK)
		rc = state_put_row(s->ca, CA_T_LATE, key, row_late, &s->row, e);
	return rc == E_OK ? crl_all_due(s->ca, e) : rc;
}

/* A selection begins with what was valid when it arrived.  One by issuer also
 * takes what other issuers have renewed from older certificates. */
static enum code find_start(
    struct sweep *s, const struct cover *c, struct err *e)
{
	uint64_t now_ms = s->ca->meta.time_ms, back_ms;
	enum code rc;

	if (c->by != CA_REVOKE_MANY && !replaces_walk(s->ca, c)) {
		rc = index_since(s->ca, c->from_ms, &s->row.dense, e);
		s->row.next = s->row.dense;
		return rc;
	}
	back_ms = now_ms > c->until_ms ? now_ms - c->until_ms : 0;
	s->row.next = 1;
	if (c->by != CA_REVOKE_MANY)
		return oldest_alive(s->ca, 0,
		    (now_ms - (c->from_ms < now_ms ? c->from_ms : now_ms)) /
			1000,
		    &s->row.dense, e);
	if (c->select->issuers_n > 0 && s->row.descendants == 0)
		back_ms += LATE_KEPT_MS;
	return oldest_alive(
	    s->ca, c->select->since_ms, back_ms / 1000, &s->row.dense, e);
}

/* A journal may have renewals of an issuer's expired certificates. */
uint64_t sweep_reach_s(
    const struct ca_view *v, const struct ca_select *s, uint64_t now_ms)
{
	return v->level >= CA_LEVEL_1_2 && s->issuers_n > 0 &&
		       cover_awaits_journal(v, now_ms)
		   ? LATE_KEPT_MS / 1000
		   : 0;
}

static enum code begin(struct ca *ca, const struct cover *c, bool descendants,
    struct ca_result *out, struct err *e)
{
	struct sweep *s = calloc(1, sizeof(*s));
	enum code rc;

	if (s == NULL)
		return err_nomem(e);
	s->ca = ca;
	s->out = out;
	s->row = cover_to_row(ca, c);
	s->row.descendants = descendants;
	cover_key(s->key, ca, LATE_SWEEP);
	if ((rc = find_start(s, c, e)) == E_OK)
		rc = portion(s, e);
	free(s);
	return rc;
}

enum code sweep_begin(
    struct ca *ca, const struct cover *c, struct ca_result *out, struct err *e)
{
	return begin(ca, c, false, out, e);
}

enum code sweep_descendants(struct ca *ca, const struct ca_envelope *env,
    struct ca_result *out, struct err *e)
{
	struct ca_select ended;
	const struct cover c = {.by = CA_REVOKE_MANY,
	    .reason = DESCENT_REASON,
	    .select = &ended,
	    .until_ms = COVER_NEVER};
	const struct ca_view *v;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK || v->level < CA_LEVEL_1_4 ||
	    !descent_select(&ended, v, env->commands, env->commands_n))
		return rc;
	return begin(ca, &c, true, out, e);
}

enum code ca_select_in_order(
    struct ca *ca, const struct ca_envelope *env, struct err *e)
{
	const struct cover_receipt at = {0, ca->meta.time_ms + LATE_AHEAD_MS};
	enum code rc = E_OK;

	state_begin(ca);
	for (size_t i = 0; i < env->commands_n && rc == E_OK; i++) {
		const struct cover c = cover_of(&env->commands[i].u.revoke, at);

		if (env->commands[i].kind != CA_ADMIN_SUSPEND &&
		    c.by == CA_REVOKE_MANY)
			rc = sweep_begin(ca, &c, &(struct ca_result){0}, e);
	}
	return rc == E_OK ? state_end(ca, false, e) : rc;
}

enum code sweep_pending(const struct ca *ca, struct err *e)
{
	uint8_t key[LATE_KEY_LEN] = {LATE_SWEEP};
	struct span val;

	return ca->meta.level < CA_LEVEL_1_2 ? E_NOTFOUND
					     : cover_next(ca, key, 1, &val, e);
}

enum code sweep_go_on(struct ca *ca, struct err *e)
{
	struct ca_result unused = {0};
	struct buf copy = {0}; /* a row lasts until the next write */
	struct span val;
	struct sweep *s;
	enum code rc = sweep_pending(ca, e);

	if (rc != E_OK)
		return rc;
	if ((s = calloc(1, sizeof(*s))) == NULL)
		return err_nomem(e);
	s->ca = ca;
	s->out = &unused;
	s->key[0] = LATE_SWEEP;
	if ((rc = cover_next(ca, s->key, 1, &val, e)) == E_OK)
		buf_add_span(&copy, val);
	if (rc == E_OK && (rc = buf_check(&copy, e)) == E_OK &&
	    (rc = row_read(buf_span(&copy), row_late, &s->row, e)) == E_OK)
		rc = portion(s, e);
	buf_free(&copy);
	free(s);
	return rc;
}
