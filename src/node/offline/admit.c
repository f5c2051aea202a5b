/* admit.c -- What goes into the journal: certificates, revocations and lifts.
 */
#include "node/core/node.h"
#include "node/offline/offline.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log_event.h"

/* Between a certificate's end and its CRL's, for the time that signing takes.
 */
#define CRL_MARGIN_S 60

/* ---- Certificates ---- */

static enum code check_parent(
    struct node *n, const uint8_t serial[CA_SERIAL_LEN], struct err *e)
{
	const struct enforcement *f = &n->offline.enforcement;
	enum code rc = preview_update_listed(n, e);

	if (rc != E_OK)
		return rc;
	if (preview_revokes(n, NULL, serial, NULL))
		return err_set(e, E_DENIED,
		    "the presented certificate is revoked; that happened "
		    "without a quorum, and is not logged yet");
	if (f->due && f->why[0] != '\0' && offline_revocations(n) > 0)
		return err_set(e, E_UNAVAILABLE,
		    "this node cannot tell what its journal revokes: %s",
		    f->why);
	return E_OK;
}

/* The log's suspensions are for apply to check. */
static enum code check_parent_issuer(
    struct node *n, const uint8_t serial[CA_SERIAL_LEN], struct err *e)
{
	struct ca_entry *en;
	struct wire_memory *mem = NULL;
	struct ca_record parent;
	enum code rc;

	if (n->offline.suspended.n == 0)
		return E_OK;
	if ((rc = ca_record_by_serial(n->ca, serial, &parent, e)) != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	if ((en = malloc(sizeof(*en))) == NULL)
		return err_nomem(e);
	rc = wire_entry_decode(parent.raw, en, &mem, e);
	if (rc == E_OK &&
	    suspended_here(n, ca_view_issuer(n->view, en->u.issue.issuer)))
		rc = err_set(e, E_DENIED,
		    "the issuer of the presented certificate is suspended: "
		    "authenticate with a service-account token");
	wire_free(mem);
	free(en);
	return rc;
}

/* Whoever has stolen a node can report a signing key of their own. */
static enum code check_token_keys(
    const struct node *n, const struct ca_issue *i, struct err *e)
{
	const struct ca_cluster *c = ca_view_cluster(n->view, i->cluster);
	struct suspensions all;

	if (n->view->level < CA_LEVEL_1_4 || i->via == CA_VIA_CERT ||
	    (i->via == CA_VIA_POD && i->agent_uid.len == 0) || c == NULL ||
	    n->view->suspended.n + n->offline.suspended.n == 0)
		return E_OK;
	suspended_now(n, &all);
	if (!ca_is_suspended_for(n->view, &all, c->keys_node, n->id))
		return E_OK;
	return err_set(e, E_DENIED,
	    "the signing keys of cluster %.*s come from a suspended node; "
	    "administrators can register them with quorate cluster set-jwks",
	    SPAN_ARG(c->name));
}

/* The log refuses this too, once it has the suspension. */
static enum code check_other_node(
    const struct node *n, const struct ca_issue *i, struct err *e)
{
	const struct ca_view *v = n->view;

	if (v->level < CA_LEVEL_1_4 || i->profile != CA_PROFILE_NODE)
		return E_OK;
	for (const struct ca_node *m = v->nodes; m < v->nodes + v->nodes_n; m++)
		if (m->id != n->id && !m->removed &&
		    span_eq(m->api_spki, i->spki) &&
		    !suspended_grants(n, m->id, CA_IS_TRUSTED))
			return err_set(e, E_DENIED,
			    "node %llu is suspended, so it gets no certificate",
			    (unsigned long long)m->id);
	return E_OK;
}

/* *out: NULL if the journal does not have it waiting. */
static enum code find_parent(struct node *n, const struct ca_issue *i,
    struct journaled **out, struct err *e)
{
	struct offline_state *o = &n->offline;
	size_t at;
	enum code rc;

	*out = NULL;
	if (!i->has_parent || !journal_find(o->journal, i->parent, &at) ||
	    at < o->merged)
		return E_OK;
	if (o->since_ms == 0)
		return err_set(e, E_UNAVAILABLE,
		    "the presented certificate was issued offline and is still "
		    "being logged; retry");
	rc = journaled_read(o->journal, at, out, e);
	if (rc == E_OK && (*out)->entry.kind != CA_ISSUE)
		return err_set(e, E_NOTFOUND,
		    "the presented certificate was not issued by this CA");
	return rc;
}

static enum code fit_offline(struct node *n, struct ca_issue *i, struct err *e)
{
	const struct ca_crl *crl = ca_view_crl(n->view, i->issuer);
	uint64_t max = n->datadir.config.store_journal_max;
	uint64_t life_s = ca_life_s(n->view, i, i->ttl_s), end_s;

	if (i->profile == CA_PROFILE_DOOR)
		return err_set(e, E_UNAVAILABLE,
		    "no quorum: this node issues offline only to the mesh");
	if (node_journal_fault(n) != NULL)
		return err_set(e, E_EXHAUSTED, "%s", node_journal_fault(n));
	i->offline_ms = own_clock_steady_ms(n);
	if (i->offline_ms <= n->offline.lifted_ms) /* or its block covers it */
		i->offline_ms = n->offline.lifted_ms + 1;
	end_s = i->offline_ms / 1000 + CRL_MARGIN_S;
	if (crl == NULL || crl->next_s <= end_s)
		return err_set(e, E_UNAVAILABLE,
		    "no quorum, and the CRL of this node's issuer expires");
	if (life_s > crl->next_s - end_s)
		i->ttl_s = crl->next_s - end_s;
	return tally_check(&n->offline.tally, i, &n->view->policy, max, e);
}

enum code offline_may_issue(
    struct node *n, struct ca_issue *i, struct buf *record, struct err *e)
{
	const struct ca_lifts lifts = offline_lifts(n);
	struct ca_lineage lineage = {0};
	struct ca_unlogged unlogged;
	struct journaled *parent;
	struct ca_result r = {0};
	enum code rc = find_parent(n, i, &parent, e);

	i->offline_ms = 0;
	if (parent != NULL)
		unlogged = (struct ca_unlogged){.issue = &parent->entry.u.issue,
		    .lineage = parent->lineage};
	if (rc == E_OK)
		rc = ca_may_issue_after(n->ca, n->id, clock_unix_ms(), i,
		    parent != NULL ? &unlogged : NULL, &lifts, &lineage, &r, e);
	journaled_free(parent);
	if (rc == E_OK && r.code != E_OK)
		rc = err_set(e, r.code, "%s", r.why);
	if (rc == E_OK && i->has_parent)
		rc = check_parent(n, i->parent, e);
	if (rc == E_OK && i->has_parent)
		rc = check_parent_issuer(n, i->parent, e);
	if (rc == E_OK)
		rc = check_token_keys(n, i, e);
	if (rc == E_OK)
		rc = check_other_node(n, i, e);
	if (rc == E_OK)
		rc = offline_blocks_check(n, i, lineage.holders, e);
	if (rc != E_OK || n->offline.since_ms == 0)
		return rc;
	journaled_write_issue(record, &lineage, SPAN_EMPTY);
	return fit_offline(n, i, e);
}

enum code offline_append(struct node *n, const struct ca_issue *i,
    struct buf *record, struct span entry, struct err *e)
{
	struct offline_state *o = &n->offline;
	enum code rc;

	/* The signer read the clock after the request was admitted. */
	own_clock_watch(n);
	if (own_clock_fault(n)[0] != '\0')
		return err_set(e, E_UNAVAILABLE, "%s", own_clock_fault(n));
	buf_add_span(record, entry);
	if ((rc = buf_check(record, e)) != E_OK ||
	    (rc = tally_add(&o->tally, i, record->len, e)) != E_OK)
		return rc;
	o->newest_ms = i->offline_ms;
	/* It was with the signer when a revocation arrived. */
	o->enforcement.due |= i->offline_ms <= o->revoked_ms;
	return journal_append(o->journal, i->serial, buf_span(record), e);
}

enum code offline_sync(struct node *n, struct err *e)
{
	enum code rc = journal_sync(n->offline.journal, e);

	if (rc == E_OK)
		return E_OK;
	log_event(EV_journal_failed, "why=\"%s\"", e->text);
	return err_wrap(e, E_UNAVAILABLE, "this node is offline");
}

/* ---- Revocations ---- */

struct revoking {
	struct span signed_msg;
	struct front_journaled did;
	struct journaled record;
};

/* Another node's journal may have the serial.  This one could only fail. */
static enum code check_serials(
    struct node *n, const struct ca_envelope *env, struct err *e)
{
	for (size_t i = 0; i < env->commands_n; i++) {
		const struct ca_revoke *r = &env->commands[i].u.revoke;
		struct ca_record rec;
		enum code rc;
		size_t at;

		if (env->commands[i].kind == CA_ADMIN_SUSPEND ||
		    r->by != CA_REVOKE_SERIAL ||
		    journal_find(n->offline.journal, r->serial, &at))
			continue;
		rc = ca_record_by_serial(n->ca, r->serial, &rec, e);
		if (rc == E_NOTFOUND)
			return err_set(e, rc,
			    "this node knows no certificate with that serial");
		if (rc != E_OK)
			return rc;
	}
	return E_OK;
}

static enum code keep_revocation(struct node *n, void *arg, struct err *e)
{
	struct revoking *r = arg;
	struct offline_state *o = &n->offline;
	const struct ca_envelope *env = &r->record.entry.u.admin;
	/* Certificates are synced in the turn that appends them. */
	size_t at = journal_count(o->journal), had = o->blocks_n;
	struct buf record = {0};
	enum code rc;

	journaled_write_revocation(&record, r->signed_msg, r->record.raw);
	if ((rc = buf_check(&record, e)) == E_OK &&
	    (rc = offline_note(n, at, &r->record, e)) == E_OK &&
	    (rc = journal_append(
		 o->journal, env->nonce, buf_span(&record), e)) == E_OK)
		rc = offline_sync(n, e);
	if (rc == E_OK)
		log_event(
		    EV_revocation_journaled, "commands=%zu", env->commands_n);
	else
		o->blocks_n = had;
	buf_free(&record);
	return rc;
}

static enum code check_not_lifted(
    const struct node *n, const struct ca_envelope *env, struct err *e)
{
	for (size_t i = 0; i < env->commands_n; i++)
		if (env->commands[i].kind == CA_ADMIN_REVOKE &&
		    offline_is_lifted(
			n, &env->commands[i].u.revoke, env->nonce))
			return err_set(e, E_DENIED,
			    "this block has been lifted since; run quorate "
			    "revoke again");
	return E_OK;
}

/* The blocks of the envelope; or, for a lift, 1 if another block stands. */
static enum code count_blocks(const struct node *n,
    const struct ca_envelope *env, size_t *out, struct err *e)
{
	const struct ca_revoke *lift =
	    lift_by_ids(env->commands, env->commands_n);
	bool blocked = false;
	enum code rc =
	    lift != NULL ? offline_is_blocked(n, lift, &blocked, e) : E_OK;

	*out = blocked;
	for (size_t i = 0; lift == NULL && i < env->commands_n; i++)
		*out += env->commands[i].kind == CA_ADMIN_SUSPEND ||
			revocation_blocks(&env->commands[i].u.revoke);
	return rc;
}

/* A repeat is not journaled again, but tries again to sign the CRLs. */
static enum code take_revocation(
    struct node *n, struct revoking *r, struct err *e)
{
	struct offline_state *o = &n->offline;
	size_t at;

	if (!journal_find(o->journal, r->record.entry.u.admin.nonce, &at)) {
		enum code rc = check_serials(n, &r->record.entry.u.admin, e);

		if (rc == E_OK)
			rc = preview_with(n, &r->record, keep_revocation, r, e);
		if (rc != E_OK)
			return rc;
		o->admitted = n->proposals.last_id;
		r->did.revoked = o->preview.added;
		n->next.duty_ms = 0; /* a suspension is published at once */
	}
	enforce_now(n);
	return E_OK;
}

/* After a step of the clock there are two candidates for the time.  The former
 * one counts, unless the operator's signature rules it out.  A clock that is
 * behind the log says nothing, and the journal then has the latest time. */
static enum code received_ms(
    const struct node *n, struct span signed_msg, uint64_t *out, struct err *e)
{
	uint64_t ms = own_clock_steady_ms(n), log_ms = ca_time_ms(n->ca);
	struct wire_memory *mem = NULL;
	struct ca_envelope env;
	enum code rc = wire_envelope_decode(signed_msg, &env, &mem, e);

	if (rc == E_OK && (env.expires_ms < ms ||
			      env.expires_ms - ms > CA_ENVELOPE_LIFE_MAX_MS))
		ms = clock_unix_ms();
	*out = ms > log_ms ? ms : log_ms;
	if (rc == E_OK && ms <= log_ms && n->offline.newest_ms >= log_ms &&
	    n->offline.newest_ms < env.expires_ms)
		*out = n->offline.newest_ms + 1;
	wire_free(mem);
	return rc;
}

static enum code revoke(struct node *n, void *arg, struct err *e)
{
	struct revoking *r = arg;
	struct journaled *j = &r->record;
	const struct ca_envelope *env = &j->entry.u.admin;
	uint64_t at_ms = 0;
	enum code rc;

	if (n->offline.since_ms == 0)
		return err_set(e, E_CONFLICT,
		    "this node is not issuing offline; send the command to "
		    "/v1/admin");
	rc = received_ms(n, r->signed_msg, &at_ms, e);
	if (rc == E_OK)
		rc = wire_late_entry(
		    &j->bytes, at_ms, n->id, r->signed_msg, at_ms, e);
	j->raw = buf_span(&j->bytes);
	if (rc == E_OK)
		rc = wire_entry_decode(j->raw, &j->entry, &j->mem, e);
	if (rc == E_OK && (rc = check_not_lifted(n, env, e)) == E_OK)
		rc = take_revocation(n, r, e);
	return rc == E_OK ? count_blocks(n, env, &r->did.blocks, e) : rc;
}

enum code offline_revoke(void *ctx, struct span signed_msg,
    struct front_journaled *out, struct err *e)
{
	struct revoking *r = calloc(1, sizeof(*r));
	enum code rc;

	if (r == NULL)
		return err_nomem(e);
	r->signed_msg = signed_msg;
	rc = inbox_call(ctx, revoke, r, e);
	*out = r->did;
	wire_free(r->record.mem);
	buf_free(&r->record.bytes);
	free(r);
	return rc;
}
