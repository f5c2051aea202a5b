/* apply.c -- the two kinds of storage work that raft hands out: make it
 * durable, and apply what is committed. */
#include "node/core/node.h"
#include "node/issuance/crl_signing.h"
#include "node/issuance/publish.h"
#include "node/raft/apply.h"
#include "node/raft/doubt.h"
#include "node/raft/heads.h"
#include "node/raft/proposals.h"
#include "node/raft/snapshot_in.h"
#include "node/raft/snapshot_out.h"
#include "node/raft/talk.h"
#include "node/raft/verify.h"
#include "node/recovery/skip.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/metrics.h"
#include "base/shown.h"
#include "front/public/published.h"

/* ---- The view ---- */

static void take_view(struct node *n, struct ca_view *v)
{
	struct ca_view *old;

	ca_view_unref(n->view);
	n->view = v;
	pthread_mutex_lock(&n->shared.lock);
	old = n->shared.view;
	n->shared.view = ca_view_ref(v);
	pthread_mutex_unlock(&n->shared.lock);
	ca_view_unref(old);
}

/* A node that could not apply the next record shall not get to vote. */
static enum code check_issuers(const struct node *n, struct err *e)
{
	uint64_t now_s = ca_time_ms(n->ca) / 1000;
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < n->view->issuers_n; i++)
		if (ca_crl_goes_on(&n->view->issuers[i], now_s))
			rc = ca_issuer_verifiable(
			    &n->crypto, &n->view->issuers[i], e);
	return rc;
}

/* Load the view anew if an administrative row changed. */
static enum code refresh_view(struct node *n, struct err *e)
{
	struct ca_view *v;
	enum code rc;

	if (!n->view_dirty)
		return E_OK;
	n->view_dirty = false;
	if ((rc = ca_view_load(n->ca, &v, e)) != E_OK)
		return err_wrap(e, rc, "reading the state");
	take_view(n, v);
	metric_set(M_flagged, v->flagged_n);
	metric_set(M_flagged_newest,
	    v->flagged_n > 0 ? v->flagged[v->flagged_n - 1].index : 0);
	buf_clear(&n->root_bundle);
	rc = pki_pem_roots(&n->root_bundle, v, e);
	talk_sync(n);
	publish_view(n);
	if (rc == E_OK)
		rc = windows_follow(n, e);
	if (rc == E_OK)
		rc = fence_review(n, e);
	return rc == E_OK ? check_issuers(n, e) : rc;
}

/* ---- The signer ---- */

/* The signer replays for itself who is trusted.  If it refuses an entry that
 * was applied, that is a fault of ours, and it goes on signing by what it
 * knew. */
static enum code feed_signer(struct node *n, struct err *e)
{
	struct ca_trust_entry t;
	struct err why = {0};
	enum code rc;

	while ((rc = ca_trust_next(n->ca, n->signer_fed, &t, e)) == E_OK) {
		rc = signer_feed(n->signer, &t, &why);
		if (rc != E_OK)
			log_event(EV_signer_refused_entry,
			    "index=%llu code=%s why=\"%s\"",
			    (unsigned long long)t.index, code_name(rc),
			    why.text);
		n->signer_fed = t.index;
	}
	return rc == E_NOTFOUND ? E_OK : rc;
}

enum code apply_open(struct node *n, struct err *e)
{
	enum code rc;

	ca_close(n->ca);
	n->ca = NULL;
	store_state_db(n->store, &n->db);
	rc = ca_open(&n->ca, n->db, n->crypto, e);
	if (rc == E_OK && ca_applied(n->ca) > 0) {
		n->view_dirty = true;
		rc = refresh_view(n, e);
		if (rc == E_OK)
			rc = feed_signer(n, e);
	}
	return rc;
}

/* ---- Append ---- */

static enum code respond(
    struct node *n, const struct raft_message *m, struct err *e)
{
	talk_send(n, m->responses, m->responses_n);
	for (size_t i = 0; i < m->responses_n; i++) {
		const struct raft_message *r = &m->responses[i];
		int rc = r->to == n->id ? raft_step(n->raft, r) : RAFT_OK;

		if (rc == RAFT_ENOMEM || rc == RAFT_EIO)
			return err_set(e, E_IO, "raft: %s", raft_strerror(rc));
	}
	return E_OK;
}

static enum code install(struct node *n, const struct raft_message *m,
    const struct raft_hard_state *hs, struct err *e)
{
	enum code rc;

	if (!snapshot_in_is_whole(n, m->snapshot->index))
		return err_set(e, E_INTERNAL,
		    "the snapshot at entry %llu does not match the one "
		    "received",
		    (unsigned long long)m->snapshot->index);
	ca_close(n->ca);
	n->ca = NULL;
	snapshot_in_close_ca(n);
	rc = store_install_finish(n->store, m->snapshot, hs, e);
	if (rc == E_OK)
		rc = apply_open(n, e);
	if (rc != E_OK)
		return err_wrap(e, rc, "installing a snapshot");
	log_event(EV_snapshot_installed, "index=%llu term=%llu",
	    (unsigned long long)m->snapshot->index,
	    (unsigned long long)m->snapshot->term);
	n->next.commit_ms = clock_mono_ms();
	crl_sign_frozen(n);
	return E_OK;
}

static void expect(struct node *n, const struct raft_message *m)
{
	for (size_t i = 0; i < m->entries_n; i++)
		if (m->entries[i].type == RAFT_ENTRY_NORMAL)
			verify_expect(n, span_of(m->entries[i].data.p,
					     m->entries[i].data.len));
}

enum code apply_append(
    struct node *n, const struct raft_message *m, struct err *e)
{
	struct raft_hard_state hs = {
	    .term = m->term, .vote = m->vote, .commit = m->commit};
	const struct raft_hard_state *new_hs = m->term != 0 ? &hs : NULL;
	enum code rc = E_OK;
	uint64_t started_us;

	expect(n, m);
	if (m->snapshot != NULL)
		rc = install(n, m, new_hs, e);
	if (rc == E_OK)
		rc = fence_append(n, m, e);
	started_us = clock_mono_us();
	if (rc == E_OK)
		rc =
		    store_append(n->store, new_hs, m->entries, m->entries_n, e);
	if (rc != E_OK)
		return err_wrap(e, rc, "the raft log");
	if (m->entries_n > 0) {
		metric_inc(M_log_synced);
		metric_observe_us(
		    M_sync_duration, clock_mono_us() - started_us);
	}
	/* The state keeps a copy of term and vote. */
	if (new_hs != NULL && n->next.commit_ms == 0)
		n->next.commit_ms = clock_mono_ms() + NODE_COMMIT_MS;
	return respond(n, m, e);
}

/* ---- Apply ---- */

static enum code applied(struct node *n, struct span raw,
    const struct ca_entry *entry, const struct ca_result *r, struct err *e)
{
	enum code rc = E_OK;

	doubt_applied(n, raw, r);
	n->heads.due = r->head;
	if (r->outcome == CA_BAD_SIGNATURE && entry != NULL &&
	    entry->kind == CA_ISSUE)
		metric_inc(M_record_bad);
	if (r->view_changed) {
		n->view_dirty = true;
		rc = refresh_view(n, e);
		if (rc == E_OK)
			rc = feed_signer(n, e);
	}
	if (entry == NULL || rc != E_OK)
		return rc;
	if (entry->kind == CA_FREEZE_CRL && r->outcome == CA_OK)
		crl_frozen(n, &entry->u.freeze_crl);
	if (r->view_changed)
		n->next.duty_ms = 0; /* a revocation wants its CRL at once */
	survivor_applied(n, entry, r);
	if (entry->proposer == n->id)
		proposals_applied(n, raw, entry, r);
	return E_OK;
}

/* Who votes is trust as well: the state says whether the change counts. */
static enum code apply_member(struct node *n, uint64_t index,
    const struct ca_set_member *s, struct ca_result *r, struct err *e)
{
	const struct ca_entry entry = {.format = CA_FORMAT_VERSION,
	    .kind = CA_SET_MEMBER,
	    .u.set_member = *s};
	struct buf raw = {0};
	enum code rc;

	rc = wire_set_member_encode(&raw, 0, 0, s, e);
	if (rc == E_OK)
		rc = ca_apply(n->ca, index, &entry, buf_span(&raw), r, e);
	if (rc == E_OK)
		rc = applied(n, buf_span(&raw), &entry, r, e);
	buf_free(&raw);
	return rc;
}

static enum code apply_change(
    struct node *n, const struct raft_entry *in, struct err *e)
{
	struct raft_conf_change c, nop = {.n = 1, .changes = {{RAFT_NOP, 0}}};
	struct ca_set_member s;
	struct raft_conf_state cs;
	struct ca_result r = {0};
	struct err why = {0};
	enum code rc = wire_member_change(in->data, ca_level(n->ca), &c, &s, &why);
	bool allowed;
	int changed;

	if (rc == E_OK)
		rc = apply_member(n, in->index, &s, &r, &why);
	if (rc != E_OK && rc != E_INVAL)
		return err_set(e, rc, "%s", why.text);
	if (rc == E_INVAL) {
		r.code = rc;
		text_fit(r.why, sizeof(r.why), "%s", why.text);
	}
	allowed = r.code == E_OK;
	if (!allowed)
		log_event(EV_membership_change_refused, "index=%llu why=\"%s\"",
		    (unsigned long long)in->index, r.why);
	store_state_conf(n->store, &cs);
	changed = raft_apply_conf_change(n->raft, allowed ? &c : &nop, &cs);
	if (changed != RAFT_OK && changed != RAFT_EINVAL)
		return err_set(e, E_IO, "raft: %s", raft_strerror(changed));
	rc = store_state_set_applied(
	    n->store, in->index, in->term, changed == RAFT_OK ? &cs : NULL, e);
	if (rc == E_OK && changed == RAFT_OK && allowed) {
		log_event(EV_membership,
		    "index=%llu voters=%zu learners=%zu joint=%d",
		    (unsigned long long)in->index, cs.voters_n, cs.learners_n,
		    cs.voters_outgoing_n > 0);
		talk_sync(n);
	}
	return rc;
}

static enum code apply_bytes(struct node *n, uint64_t index, struct span raw,
    struct ca_entry *entry, struct err *e)
{
	struct wire_memory *mem = NULL;
	const struct ca_entry *decoded = entry;
	struct ca_result r = {0};
	struct span sig;
	enum code rc;

	if (skip_of(n, index, raw, &sig)) {
		log_event(
		    EV_entry_skipped, "index=%llu", (unsigned long long)index);
		rc = ca_skip(n->ca, index, raw, sig, &r, e);
		n->heads.due = r.head;
		n->view_dirty = true; /* the skip may be flagged */
		return rc == E_OK ? refresh_view(n, e) : rc;
	}
	rc = wire_entry_decode(raw, entry, &mem, e);
	if (rc == E_NOMEM)
		return rc;
	/* An entry that changes members is raft's own, and comes by
	 * apply_change. */
	if (rc != E_OK || entry->kind == CA_SET_MEMBER)
		decoded = NULL;
	rc = ca_apply(n->ca, index, decoded, raw, &r, e);
	if (rc == E_OK)
		rc = applied(n, raw, decoded, &r, e);
	else if (r.unknown_level != 0)
		level_stop(n, &r, e->text);
	wire_free(mem);
	return rc;
}

static enum code apply_normal(struct node *n, const struct raft_entry *in,
    struct ca_entry *entry, struct err *e)
{
	struct span raw = span_of(in->data.p, in->data.len);
	enum code rc = E_OK;

	if (raw.len > 0) {
		skip_begin(n, in->index);
		rc = apply_bytes(n, in->index, raw, entry, e);
	}
	if (rc != E_OK)
		return rc; /* the next start knows at which entry */
	skip_end(n);
	return store_state_set_applied(n->store, in->index, in->term, NULL, e);
}

enum code apply_entries(
    struct node *n, const struct raft_message *m, struct err *e)
{
	struct ca_entry *entry;
	enum code rc = E_OK;

	if (skip_held(n) || n->level.unknown != 0)
		return E_OK; /* never answered: raft goes on without */
	entry = calloc(1, sizeof(*entry));
	if (entry == NULL)
		return err_nomem(e);
	expect(n, m); /* after a start the threads have not seen them */
	ca_keep(n->ca, snapshot_out_any(n));
	for (size_t i = 0; i < m->entries_n && rc == E_OK; i++) {
		const struct raft_entry *in = &m->entries[i];

		if (in->index <= store_applied(n->store))
			continue; /* a snapshot brought it */
		if (in->type == RAFT_ENTRY_CONF_CHANGE)
			rc = apply_change(n, in, e);
		else
			rc = apply_normal(n, in, entry, e);
		if (rc == E_OK)
			rc = heads_take(n, in->term, e);
		/* LMDB holds each page that a transaction changes. */
		if (rc == E_OK &&
		    store_state_pending(n->store) >= NODE_COMMIT_COUNT)
			rc = store_state_commit(n->store, e);
		if (rc != E_OK)
			rc = err_wrap(e, rc, "applying entry %llu",
			    (unsigned long long)in->index);
	}
	free(entry);
	if (n->level.unknown != 0) {
		skip_end(n); /* the entry is not to blame */
		return store_state_commit(n->store, e);
	}
	if (rc == E_OK && n->next.commit_ms == 0)
		n->next.commit_ms = clock_mono_ms() + NODE_COMMIT_MS;
	return rc == E_OK ? respond(n, m, e) : rc;
}
