/* duties.c -- what a node does by the clock: a leader keeps the members as
 * operators signed them; each watches its disk and its clock. */
#include "node/core/node.h"
#include "node/core/own_clock.h"
#include "node/core/peers.h"
#include "node/duties.h"
#include "node/issuance/api_cert.h"
#include "node/issuance/endpoints.h"
#include "node/issuance/crl_signing.h"
#include "node/issuance/publish.h"
#include "node/issuance/responders.h"
#include "node/kube/deny.h"
#include "node/kube/istiod.h"
#include "node/kube/remotes.h"
#include "node/kube/token_keys.h"
#include "node/observe/bundle_poll.h"
#include "node/observe/corporate_report.h"
#include "node/observe/crl_fetch.h"
#include "node/observe/ends.h"
#include "node/observe/offline_report.h"
#include "node/observe/own_address.h"
#include "node/observe/own_promises.h"
#include "node/observe/probes.h"
#include "node/observe/readiness.h"
#include "node/observe/report.h"
#include "node/raft/fork.h"
#include "node/raft/heads.h"
#include "node/raft/marks.h"
#include "node/raft/moves.h"
#include "node/raft/snapshot_out.h"
#include "node/raft/stalled.h"
#include "node/raft/talk.h"
#include "node/recovery/relog.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/metrics.h"

#define HEAD_KEEP_MS 1000

/* ---- Members ---- */

static bool caught_up(struct node *n, const struct raft_status *st, raft_id id)
{
	const struct raft_peer_status *r = peers_progress(st, id);
	const struct peer *p = peers_find(n, id);

	return r != NULL && r->match > 0 && r->recent_active &&
	       r->match + NODE_LAG_MAX >= st->last_index && p != NULL &&
	       p->status_ms != 0 &&
	       clock_mono_ms() - p->status_ms < NODE_SILENT_MS &&
	       p->applied + NODE_LAG_MAX >= st->hard.commit;
}

/* Would it have to hand over again, as far as this node can tell? */
static bool is_unfit(struct node *n, raft_id id)
{
	const struct peer *p = peers_find(n, id);

	if (p != NULL && level_peer_lacks(n, p))
		return true;
	return p != NULL && p->status_ms != 0 &&
	       (p->full || p->halted || own_clock_peer_off(n, p));
}

raft_id duties_successor(struct node *n, const struct raft_status *st)
{
	raft_id best = 0;
	raft_index match = 0;

	for (size_t i = 0; i < st->conf.voters_n; i++) {
		raft_id id = st->conf.voters[i];
		const struct raft_peer_status *r = peers_progress(st, id);

		if (id == n->id || r == NULL || !r->recent_active ||
		    n->view == NULL ||
		    !suspended_grants(n, id, CA_IS_TRUSTED) ||
		    r->match < match || is_unfit(n, id) || peers_shunned(n, id))
			continue;
		best = id;
		match = r->match;
	}
	return best;
}

static void remove_member(
    struct node *n, const struct raft_status *st, struct raft_change *c)
{
	raft_id to;

	if (removed_awaits_crl(n, c->id) != 0)
		c->type = RAFT_NOP;
	if (c->id != n->id)
		return;
	/* A leader hands over first; the next one removes it. */
	c->type = RAFT_NOP;
	to = duties_successor(n, st);
	if (to != 0)
		(void)raft_transfer_leader(n->raft, to);
	else
		snprintf(n->alarm_members, sizeof(n->alarm_members),
		    "node %llu cannot be removed yet: it is the leader, and "
		    "no other voter can take over; check the other voters "
		    "with quorate member list",
		    (unsigned long long)c->id);
}

/* The state says so, by what the learner signed.  One that came by a snapshot,
 * or was slow, has no new head to sign: a mark makes one. */
static bool may_vote(struct node *n, struct peer *p)
{
	uint64_t now = clock_mono_ms();
	struct ca_result r = {0};

	if (ca_may_become(n->ca, &p->promotion, &r, NULL) == E_OK &&
	    r.outcome == CA_OK)
		return true;
	if (p->mark_ms == 0 || now - p->mark_ms > CA_SEEN_MS) {
		p->mark_ms = now;
		marks_want(n);
	}
	return false;
}

/* The first difference between the view and the configuration. */
static bool next_change(
    struct node *n, const struct raft_status *st, struct raft_change *c)
{
	for (size_t i = 0; i < n->view->nodes_n; i++) {
		const struct ca_node *one = &n->view->nodes[i];
		bool member = peers_is_member(&st->conf, one->id);

		*c = (struct raft_change){.type = RAFT_NOP, .id = one->id};
		if (one->removed && member) {
			c->type = RAFT_REMOVE;
			remove_member(n, st, c);
		} else if (!one->removed && !member) {
			c->type = RAFT_ADD_LEARNER;
		} else if (suspended_grants(n, one->id, CA_IS_TRUSTED) &&
			   peers_among(st->conf.learners, st->conf.learners_n,
			       one->id) &&
			   caught_up(n, st, one->id) &&
			   own_clock_agrees(peers_find(n, one->id)) &&
			   may_vote(n, peers_find(n, one->id))) {
			c->type = RAFT_ADD_VOTER;
		}
		if (c->type != RAFT_NOP)
			return true;
	}
	/* A change that changes nothing lets either of two voters know that it
	 * has every committed entry (raft_remove_lost). */
	*c = (struct raft_change){.type = RAFT_NOP};
	return n->view->policy.key_copies && n->view->settled_index == 0;
}

static void keep_members(struct node *n, const struct raft_status *st)
{
	struct raft_conf_change change = {.n = 1};
	const struct raft_change *c = &change.changes[0];
	struct err e = {0};
	struct buf with = {0};

	if (n->view == NULL || st->pending_conf > st->applied ||
	    st->conf.voters_outgoing_n > 0 ||
	    !next_change(n, st, &change.changes[0]))
		return;
	if (c->type == RAFT_ADD_VOTER &&
	    wire_set_member_encode(
		&with, 0, 0, &peers_find(n, c->id)->promotion, &e) == E_OK)
		change.context = (struct raft_span){with.p, with.len};
	if (raft_propose_conf_change(n->raft, &change) == RAFT_OK)
		log_event(EV_membership_change_proposed, "id=%llu type=%d",
		    (unsigned long long)c->id, (int)c->type);
	buf_free(&with);
}

/* ---- Everybody ---- */

static void watch_space(struct node *n, const struct raft_status *st)
{
	struct err e = {0};
	bool low = store_space_check(n->store, 1, &e) != E_OK;
	uint64_t room, reserve = n->datadir.config.store_reserve;

	/* After the repair, state.damaged is kept only for analysis. */
	if (low && n->repair.ask == 0 && n->view != NULL &&
	    store_applied(n->store) >= st->hard.commit &&
	    store_disk_is_short(n->store, 0) &&
	    store_delete_damaged_state(n->store, NULL) == E_OK)
		low = store_space_check(n->store, 1, &e) != E_OK;
	if (low != n->space.low)
		log_event(low ? EV_space_low : EV_space_back, "why=\"%s\"",
		    low ? e.text : "");
	n->space.low = low;
	n->space.gone = low && store_space_check(n->store, 2, &e) != E_OK;
	metric_set(M_space_low, low);
	if (store_space(n->store, &room, NULL) == E_OK)
		metric_set(M_space_left, room > reserve ? room - reserve : 0);
}

/* While leaves are under way, their answers tell. */
static void watch_hsm(struct node *n)
{
	if (signer_asked(n->signer) > 0 || !hsm_check(n) || !n->hsm.missed ||
	    (n->leader == 0 && n->offline.since_ms == 0))
		return;
	n->hsm.missed = false;
	n->offline.enforcement.due |= n->offline.since_ms != 0;
	if (n->leader != 0 && n->diverged.why[0] == '\0')
		crl_sign_frozen(n);
}

static size_t reachable(const struct node *n)
{
	uint64_t now = clock_mono_ms();
	size_t k = 0;

	for (size_t i = 0; i < n->peers_n; i++)
		k += n->peers[i].heard_ms != 0 &&
		     now - n->peers[i].heard_ms < NODE_SILENT_MS;
	return k;
}

static size_t voters_away(struct node *n, const struct raft_status *st)
{
	uint64_t now = clock_mono_ms();
	size_t k = 0;

	for (size_t i = 0; i < st->conf.voters_n; i++) {
		const struct peer *p = peers_find(n, st->conf.voters[i]);

		k += p != NULL &&
		     (p->heard_ms == 0 || now - p->heard_ms >= NODE_SILENT_MS);
	}
	return k;
}

static void set_gauges(struct node *n, const struct raft_status *st)
{
	struct ca_head head;

	metric_set(M_leader, st->state == RAFT_LEADER);
	metric_set(M_term, st->hard.term);
	metric_set(M_commit_index, st->hard.commit);
	metric_set(M_applied_index, store_applied(n->store));
	metric_set(M_log_entries,
	    store_last_index(n->store) + 1 - store_first_index(n->store));
	metric_set(M_members, st->conf.voters_n + st->conf.learners_n);
	report_head(n, &head);
	metric_set(M_tree_size, head.tree_size);
	metric_set(M_peers_reachable, reachable(n));
	metric_set(M_voters_away, voters_away(n, st));
	metric_set(M_remote_access_failing, remotes_failing(n));
	metric_set(M_reader_age, store_oldest_read_ms(n->store));
}

static void set_time_gauges(struct node *n)
{
	uint64_t now_s = clock_unix_ms() / 1000, age = 0, most = 0;
	const struct ca_view *newest = held_crls_newest(n);
	struct front_ends ends;

	for (size_t i = 0; n->view != NULL && i < n->view->issuers_n; i++) {
		const struct ca_issuer *is = &n->view->issuers[i];
		const struct ca_crl *c = ca_view_crl(n->view, is->key_id);

		if (c == NULL || !ca_crl_goes_on(is, now_s))
			continue;
		if (c->entries > most && !ca_is_shared(is) &&
		    c->next_s >= now_s)
			most = c->entries;
		if (c->number != 0 && ca_issuer_signs(n->view, is, now_s) &&
		    now_s > c->this_s && now_s - c->this_s > age)
			age = now_s - c->this_s;
	}
	metric_set(M_crl_age, age);
	metric_set(M_crl_entries, most);
	ends_fill(&ends, newest, n->id, api_cert_ends_s(n), now_s);
	ends_gauges(&ends);
	if (newest != NULL)
		corporate_gauges(&ends, newest);
}

/* The voter that should lead in this node's place; 0: none. */
static raft_id better_leader(struct node *n, const struct raft_status *st)
{
	bool unfit = node_is_stuck(n) || n->clock.off[0] != '\0';

	return unfit ? duties_successor(n, st) : 0;
}

void duties_run(struct node *n)
{
	struct raft_status st;
	raft_id to;

	raft_status(n->raft, &st);
	watch_space(n, &st);
	stalled_watch(n, &st);
	watch_hsm(n);
	n->alarm_members[0] = '\0';
	/* A cluster of one has nobody to wait for. */
	if (st.leader == 0 && st.conf.voters_n == 1 &&
	    st.conf.voters[0] == n->id && st.conf.voters_outgoing_n == 0)
		(void)raft_campaign(n->raft);
	if (st.state == RAFT_LEADER) {
		keep_members(n, &st);
		crl_freeze_due(n);
	}
	own_clock_watch(n);
	own_clock_compare(n);
	if (n->shun.until_ms != 0 && n->shun.until_ms <= clock_unix_ms())
		talk_sync(n); /* it is over */
	if (st.state == RAFT_LEADER && (to = better_leader(n, &st)) != 0)
		(void)raft_transfer_leader(n->raft, to);
	marks_propose(n);
	if (n->heads.unkept &&
	    clock_mono_ms() - n->heads.kept_ms >= HEAD_KEEP_MS)
		fork_keep(n);
	relog_run(n);
	snapshot_out_tick(n);
	moves_run(n);
	key_copies_run(n);
	own_address_check(n);
	api_cert_check(n);
	endpoints_check(n);
	token_keys_check(n);
	if (n->datadir.config.kubernetes_istiod)
		istiod_check(n);
	shares_check(n);
	deny_check(n);
	responders_check(n);
	corporate_crls_check(n);
	publish_offline_crls(n);
	crl_fetch_note_peers(n);
	bundle_poll_check(n);
	set_gauges(n, &st);
	set_time_gauges(n);
	offline_gauges(n);
	unlisted_check(n);
	publish_keep(n, &st);
	offline_prepare(n);
	probes_run(n);
	overload_watch(n);
	if (own_promises_watch(n))
		n->next.status_ms = n->next.alarms_ms = 0;
	report_history(n, &st);
	report_publish(n, &st);
}
