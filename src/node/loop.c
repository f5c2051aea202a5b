/* loop.c -- the node loop: one thread that owns raft, the writes of the store
 * and the replicated state.  Each turn gathers what came in, writes once,
 * sends, applies, and answers.  It sleeps until something comes, the next tick,
 * or the next commit.
 *
 * What returns an error to turn() ends the process, as a crash would: after a
 * write that failed nobody knows what the disk holds, and a start finds out.
 * What a client or a peer did wrong is never such an error.
 *
 * Asked to stop, it waits until the others can do without it (stop.c).  Then a
 * leader hands over (HAND_OVER_MS); then the front takes no more requests and
 * those under way are answered (DRAIN_MS), for which the loop goes on; then the
 * state is committed. */
#include "node/core/inbox.h"
#include "node/core/node.h"
#include "node/core/own_clock.h"
#include "node/core/peers.h"
#include "node/core/self.h"
#include "node/core/trace.h"
#include "node/duties.h"
#include "node/observe/alarm_gauge.h"
#include "node/issuance/api_cert.h"
#include "node/issuance/endpoints.h"
#include "node/issuance/publish.h"
#include "node/joining.h"
#include "node/kube/istiod.h"
#include "node/kube/pods.h"
#include "node/observe/census.h"
#include "node/observe/history_file.h"
#include "node/observe/indexer.h"
#include "node/observe/own_address.h"
#include "node/observe/probes.h"
#include "node/observe/report.h"
#include "node/raft/apply.h"
#include "node/raft/dead_leader.h"
#include "node/raft/doubt.h"
#include "node/raft/fork.h"
#include "node/raft/hello.h"
#include "node/raft/proposals.h"
#include "node/raft/reads.h"
#include "node/raft/removed.h"
#include "node/raft/sign_queue.h"
#include "node/raft/snapshot_in.h"
#include "node/raft/snapshot_out.h"
#include "node/raft/stop.h"
#include "node/raft/talk.h"
#include "node/raft/verify.h"
#include "node/recovery/integrity.h"
#include "node/recovery/relog.h"
#include "node/recovery/repair.h"
#include "node/recovery/skip.h"

#include <errno.h>
#include <poll.h>
#include <string.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/log_event.h"
#include "base/metrics.h"

#define EXPIRE_MS 50
#define COMPACT_PATIENCE 10 /* times what is kept, for a peer that needs it */
#define ALARMS_MS 5000
#define READER_CHECK_MS 60000

/* ---- Raft's work ---- */

static void on_trace(void *ctx, const struct raft_trace *t)
{
	trace_step(ctx, t);
	/* A pre-vote begins no term, and repeats while a peer is down. */
	if (t->kind == RAFT_TRACE_CAMPAIGN && t->state == RAFT_CANDIDATE)
		metric_inc(M_elections);
}

static enum code raft_error(struct node *n, int rc, struct err *e)
{
	const struct err *fault = store_fault(n->store);

	if (rc == RAFT_EINVAL)
		return err_set(e, E_CORRUPT,
		    "raft: this node's log is missing entries that it had "
		    "committed or applied, so the disk has lost data: remove "
		    "this node and join a new one "
		    "(docs/runbooks/corruption.md)");
	return rc == RAFT_EIO && fault->code != E_OK
		   ? err_set(e, fault->code, "the raft log: %s", fault->text)
		   : err_set(e, rc == RAFT_ENOMEM ? E_NOMEM : E_IO, "raft: %s",
			 raft_strerror(rc));
}

static void note_state(struct node *n, const struct raft_ready *rd)
{
	bool new_term = rd->hard_changed && rd->hard.term != n->term;

	if (rd->hard_changed)
		n->term = rd->hard.term;
	if (!rd->soft_changed && !new_term)
		return;
	n->leader = rd->leader;
	n->role = rd->state;
	doubt_new_term(n);
	log_event(EV_raft_state, "role=%s term=%llu leader=%llu",
	    raft_state_name(n->role), (unsigned long long)n->term,
	    (unsigned long long)n->leader);
	if (n->leader == 0)
		return;
	proposals_resubmit(n);
	n->next.duty_ms = 0; /* /readyz still says that there is no leader */
}

/* Sends first: followers write to their disks while this one does [10.2.1]. */
static enum code work(
    struct node *n, const struct raft_ready *rd, struct err *e)
{
	enum code rc = E_OK;

	talk_send(n, rd->messages, rd->messages_n);
	for (size_t i = 0; i < rd->messages_n && rc == E_OK; i++) {
		const struct raft_message *m = &rd->messages[i];

		if (m->to == RAFT_APPEND_THREAD)
			rc = apply_append(n, m, e);
		else if (m->to == RAFT_APPLY_THREAD)
			rc = apply_entries(n, m, e);
	}
	return rc;
}

static enum code ready(struct node *n, struct err *e)
{
	struct raft_ready rd;
	enum code rc = E_OK;
	int failed;

	while (rc == E_OK && raft_has_ready(n->raft)) {
		failed = raft_ready(n->raft, &rd);
		if (failed != RAFT_OK)
			return raft_error(n, failed, e);
		note_state(n, &rd);
		for (size_t i = 0; i < rd.read_states_n; i++)
			reads_heard(n, &rd.read_states[i]);
		rc = work(n, &rd, e);
	}
	if (rc == E_OK && raft_fatal(n->raft) != RAFT_OK)
		rc = raft_error(n, raft_fatal(n->raft), e);
	snapshot_in_settle(n);
	return rc;
}

/* ---- State ---- */

/* A leader's peers that are in touch hold every entry up to this one, or get a
 * snapshot of it; UINT64_MAX: all have all, or this node does not lead. */
static uint64_t needed_after(const struct node *n)
{
	uint64_t now = clock_mono_ms(), least = UINT64_MAX;
	struct raft_status st;

	if (n->role != RAFT_LEADER)
		return least;
	raft_status(n->raft, &st);
	for (size_t i = 0; i < n->peers_n; i++) {
		const struct peer *p = &n->peers[i];
		const struct raft_peer_status *r = peers_progress(&st, p->id);
		uint64_t has = r == NULL ? UINT64_MAX : r->match;

		if (p->heard_ms == 0 || now - p->heard_ms > NODE_IN_TOUCH_MS)
			continue;
		if (p->sending != NULL)
			has = snapshot_out_index(p);
		if (has < least)
			least = has;
	}
	return least;
}

/* The log may be cut up to here.  A peer that is getting a snapshot still
 * needs the entries behind it: without them it would need the next snapshot,
 * and so on. */
static uint64_t compact_upto(const struct node *n, uint64_t keep)
{
	uint64_t upto = store_durable_applied(n->store);
	uint64_t vouched = n->heads.newest.head.index;
	uint64_t most = keep * COMPACT_PATIENCE;
	uint64_t least = upto > most ? upto - most : 0;
	uint64_t needed;

	upto = upto > keep ? upto - keep : 0;
	needed = needed_after(n);
	if (needed < upto)
		upto = needed;
	upto = upto > least ? upto : least;
	/* What no majority has signed for is not given up. */
	return upto < vouched ? upto : vouched;
}

static enum code compact(struct node *n, struct err *e)
{
	uint64_t keep = n->datadir.config.compact_after;
	uint64_t first = store_first_index(n->store);
	uint64_t upto = skip_last(n, store_durable_applied(n->store));

	/* Raft was not told of the last entries that were applied. */
	if (n->level.unknown != 0)
		return E_OK;
	/* A peer that has not got a skipped entry yet gets it by a snapshot,
	 * as a record with what the root key said. */
	if (upto >= first)
		return store_compact(n->store, upto, e);
	/* In steps, not entry by entry. */
	if (first + keep + keep / 8 >= store_durable_applied(n->store))
		return E_OK;
	upto = compact_upto(n, keep);
	return upto < first ? E_OK : store_compact(n->store, upto, e);
}

static enum code commit(struct node *n, struct err *e)
{
	uint64_t pending = store_state_pending(n->store);
	enum code rc;

	if (!reads_wait_commit(n) && pending < NODE_COMMIT_COUNT &&
	    (n->next.commit_ms == 0 || clock_mono_ms() < n->next.commit_ms))
		return E_OK;
	n->next.commit_ms = 0;
	rc = store_state_commit(n->store, e);
	if (rc == E_OK)
		rc = fence_review(n, e);
	return rc == E_OK ? compact(n, e) : err_wrap(e, rc, "the state");
}

/* ---- The clock ---- */

static void tick(struct node *n, uint64_t now)
{
	for (int i = 0; i < PACE_TICKS_AT_ONCE && now >= n->next.tick_ms; i++) {
		raft_tick(n->raft);
		n->next.tick_ms += n->tick_ms;
	}
	if (now >= n->next.tick_ms)
		n->next.tick_ms = now + n->tick_ms;
}

static bool due(uint64_t *at, uint64_t now, uint64_t every_ms)
{
	if (now < *at)
		return false;
	*at = now + every_ms;
	return true;
}

static void check_readers(struct node *n)
{
	unsigned freed = 0;
	struct err e = {0};

	if (store_reader_check(n->store, &freed, &e) != E_OK)
		log_event(EV_reader_check_failed, "why=\"%s\"", e.text);
}

static void by_clock(struct node *n)
{
	uint64_t now = clock_mono_ms();

	dead_leader_campaign(n);
	if (due(&n->next.expiry_ms, now, EXPIRE_MS))
		proposals_expire(n);
	/* All clocks may have been set at once: then each waits for the
	 * others'. */
	if (due(&n->next.status_ms, now,
		n->clock.doubted ? NODE_DUTY_MS : NODE_STATUS_MS)) {
		own_clock_watch(n); /* the status admits a jump */
		alarm_gauge_set(n, due(&n->next.alarms_ms, now, ALARMS_MS));
		talk_status(n);
		hello_ask(n);
		removed_run(n);
		peers_set_pace(n);
	}
	if (due(&n->next.duty_ms, now, NODE_DUTY_MS))
		duties_run(n);
	if (due(&n->next.reader_check_ms, now, READER_CHECK_MS))
		check_readers(n);
}

static int wait_ms(const struct node *n)
{
	uint64_t now = clock_mono_ms(), at = n->next.tick_ms;

	if (raft_has_ready(n->raft))
		return 0;
	if (n->next.commit_ms != 0 && n->next.commit_ms < at)
		at = n->next.commit_ms;
	if (sign_queue_due_ms(n) < at)
		at = sign_queue_due_ms(n);
	return at <= now ? 0 : (int)(at - now);
}

/* A node outside the membership never campaigns, so Raft keeps its last leader.
 */
static bool is_in_touch(struct node *n)
{
	const struct ca_node *self = node_self(n);
	struct raft_status st;

	if (n->leader == 0 || self == NULL || !self->removed)
		return n->leader != 0;
	raft_status(n->raft, &st);
	return peers_is_member(&st.conf, n->id);
}

static enum code turn(struct node *n, struct err *e)
{
	struct pollfd fds[] = {
	    {.fd = n->wake_fd, .events = POLLIN},
	    {.fd = mesh_fd(n->mesh), .events = POLLIN},
	    {.fd = signer_fd(n->signer), .events = POLLIN},
	};
	enum code rc;

	if (poll(fds, 3, wait_ms(n)) < 0 && errno != EINTR)
		return err_set(e, E_IO, "poll: %s", strerror(errno));
	if (is_in_touch(n))
		atomic_store(&n->in_touch_ms, clock_mono_ms());
	if (offline_watch(n))
		proposals_go_offline(n);
	enforce_if_due(n);
	inbox_run(n);
	tick(n, clock_mono_ms());
	if ((rc = proposals_sign(n, e)) != E_OK ||
	    (rc = talk_receive(n, e)) != E_OK ||
	    (rc = snapshot_in_run(n, e)) != E_OK)
		return rc;
	raft_clock(n->raft, clock_boot_ms());
	survivor_run(n);
	reads_ask(n);
	proposals_submit(n);
	if ((rc = ready(n, e)) != E_OK || (rc = commit(n, e)) != E_OK)
		return rc;
	progress_look(n);
	reads_settle(n);
	outbox_run(n);
	indexer_run(n);
	by_clock(n);
	if ((rc = repair_run(n, e)) != E_OK ||
	    (rc = integrity_run(n, e)) != E_OK ||
	    (rc = store_damaged(n->store, e)) != E_OK)
		return rc;
	return skip_again(n, e);
}

/* ---- Start ---- */

static bool knows_peers(const struct node *n)
{
	for (size_t i = 0; i < n->datadir.peers_n; i++)
		if (n->datadir.peers[i].id != n->id)
			return true;
	return false;
}

static enum code start_store(struct node *n, struct err *e)
{
	const struct config *c = &n->datadir.config;
	char dir[PATH_MAX];
	const struct store_config sc = {.dir = dir,
	    .map_size = c->store_map_size,
	    .reserve = c->store_reserve,
	    .has_peers = knows_peers(n),
	    .use_summary = true,
	    .full_check_max = c->store_full_check_max};
	struct store_identity id = {.node_id = n->id};
	enum code rc = fs_join(dir, sizeof(dir), n->dir, DATADIR_NODE, e);

	sha256_of(id.trust_domain, span_str(c->trust_domain));
	if (rc == E_OK)
		rc = store_open(&n->store, &sc, e);
	if (rc == E_OK)
		fs_sweep(dir);
	if (rc == E_OK)
		rc = store_bind(n->store, &id, e);
	if (rc == E_OK)
		rc = repair_check_state(n, e);
	if (rc == E_OK) {
		n->level.pending_upto = store_last_index(n->store);
		rc = apply_open(n, e);
	}
	if (rc == E_OK)
		fork_start(n);
	return rc;
}

/* Raft knows a cluster by the id of its first node.  A node that no operator
 * has named yet is in a cluster of its own. */
static uint64_t cluster_of(void *ctx, raft_id id)
{
	const struct node *n = ctx;
	const struct ca_node *who =
	    n->view == NULL ? NULL : ca_view_node(n->view, id);

	for (size_t i = 0; who != NULL && i < n->view->nodes_n; i++)
		if (span_eq(n->view->nodes[i].cluster, who->cluster))
			return n->view->nodes[i].id;
	return id;
}

static enum code start_raft(struct node *n, struct err *e)
{
	const struct config *c = &n->datadir.config;
	struct raft_config r = {.id = n->id,
	    .seed = random_u64(),
	    .applied = store_durable_applied(n->store),
	    .max_size_per_msg = 512 * 1024,
	    .max_committed_size_per_ready = 4 * 1024 * 1024,
	    .max_inflight_msgs = MESH_SEND_MESSAGES / 2,
	    .max_uncommitted_size = 64 * 1024 * 1024,
	    .check_quorum = true,
	    .pre_vote = true,
	    .step_down_on_removal = true,
	    .async_storage = true,
	    .priority = (uint32_t)c->priority,
	    .commit_groups = (unsigned)c->commit_min_clusters,
	    .group_of = cluster_of,
	    .group_ctx = n,
	    .trace = on_trace,
	    .trace_ctx = n};
	struct raft_status st;
	int rc;

	n->tick_ms = (unsigned)(c->heartbeat_ms / NODE_BEAT_TICKS);
	if (n->tick_ms == 0)
		n->tick_ms = 1;
	n->configured_tick_ms = n->tick_ms;
	r.heartbeat_ticks = (unsigned)(c->heartbeat_ms / n->tick_ms);
	r.election_ticks = (unsigned)(c->election_ms / n->tick_ms);
	if (c->reads == READS_LEASE) {
		r.read_mode = RAFT_READ_LEASE;
		r.lease_ms = pace_lease_ms(r.election_ticks, n->tick_ms);
	}
	store_raft_storage(n->store, &r.storage);
	while (store_repairing(n->store)[0] != '\0' && r.repairing == 0)
		r.repairing = random_u64();
	rc = raft_init(&n->raft, &r);
	if (rc != RAFT_OK)
		return raft_error(n, rc, e);
	raft_status(n->raft, &st);
	n->term = st.hard.term;
	n->next.tick_ms = clock_mono_ms() + n->tick_ms;
	repair_start(n);
	return E_OK;
}

/* The directory's keys and configuration against what operators signed. */
static enum code check_identity(const struct node *n, struct err *e)
{
	const struct ca_node *self = node_self(n);
	const struct datadir *p = &n->datadir;

	if (self == NULL)
		return E_OK; /* the log has not reached this node yet */
	if (!span_eq_str(self->cluster, p->config.cluster))
		return err_set(e, E_CONFLICT,
		    "%s/" DATADIR_CONFIG
		    " says cluster %s, but node %llu is registered for "
		    "cluster %.*s: restore that name, or join the other "
		    "cluster as a new node with a new data directory",
		    n->dir, p->config.cluster, (unsigned long long)n->id,
		    (int)self->cluster.len, (const char *)self->cluster.p);
	if (memcmp(self->mesh_key, p->mesh_public, CA_MESH_KEY_LEN) != 0)
		return err_set(e, E_CONFLICT,
		    "%s/" DATADIR_MESH_KEY
		    " is not the key that node %llu is registered with: "
		    "restore that node's own keys",
		    n->dir, (unsigned long long)n->id);
	return E_OK;
}

static enum code start(struct node *n, struct err *e)
{
	enum code rc;

	n->id = n->datadir.id;
	own_clock_start(n);
	history_file_load(n);
	if ((rc = start_store(n, e)) != E_OK ||
	    (rc = check_identity(n, e)) != E_OK ||
	    (rc = offline_start(n, e)) != E_OK ||
	    (rc = skip_open(n, e)) != E_OK || (rc = start_raft(n, e)) != E_OK ||
	    (rc = survivor_start(n, e)) != E_OK ||
	    (rc = talk_start(n, e)) != E_OK ||
	    (rc = api_cert_start(n, e)) != E_OK ||
	    (rc = endpoints_start(n, e)) != E_OK ||
	    (rc = relog_start(n, e)) != E_OK ||
	    (rc = verify_start(n, e)) != E_OK ||
	    (rc = pods_start(n, e)) != E_OK ||
	    (rc = istiod_start(n, e)) != E_OK ||
	    (rc = outside_start(n, e)) != E_OK ||
	    (rc = own_address_start(n, e)) != E_OK ||
	    (rc = publish_start(n, e)) != E_OK ||
	    (rc = probes_start(n, e)) != E_OK)
		return rc;
	report_start_age(n);
	log_event(EV_started,
	    "trust_domain=%s cluster=%s id=%llu applied=%llu last=%llu",
	    n->datadir.config.trust_domain, n->datadir.config.cluster,
	    (unsigned long long)n->id,
	    (unsigned long long)store_applied(n->store),
	    (unsigned long long)store_last_index(n->store));
	return E_OK;
}

/* ---- Stop ---- */

/* Until then it is a member like any other. */
static enum code wait_for_others(struct node *n, struct err *e)
{
	uint64_t most_ms = n->datadir.config.stop_wait_ms;
	uint64_t until = clock_mono_ms() + most_ms;
	bool waits = most_ms > 0 && !atomic_load(&n->stop_now);
	enum code rc = E_OK;

	if (waits) {
		stop_ask(n);
		n->next.status_ms = 0;
		waits = stop_waits(n);
	}
	if (waits)
		log_event(EV_stop_waits, "id=%llu most_ms=%llu",
		    (unsigned long long)n->id, (unsigned long long)most_ms);
	while (rc == E_OK && waits && clock_mono_ms() < until) {
		rc = turn(n, e);
		waits = !atomic_load(&n->stop_now) && stop_waits(n);
	}
	if (rc == E_OK && waits)
		log_event(EV_stop_unsafe, "id=%llu waited_ms=%llu",
		    (unsigned long long)n->id, (unsigned long long)most_ms);
	n->stopping.goes = true;
	return rc;
}

/* Whoever leads hands over: nobody then waits for an election. */
static enum code hand_over(struct node *n, struct err *e)
{
	uint64_t until = clock_mono_ms() + HAND_OVER_MS;
	struct raft_status st;
	raft_id to;
	enum code rc = E_OK;

	raft_status(n->raft, &st);
	to = st.state == RAFT_LEADER ? duties_successor(n, &st) : 0;
	if (to == 0 || raft_transfer_leader(n->raft, to) != RAFT_OK)
		return E_OK;
	while (rc == E_OK && n->role == RAFT_LEADER && clock_mono_ms() < until)
		rc = turn(n, e);
	return rc;
}

static void *drain_main(void *arg)
{
	struct node *n = arg;

	kube_stop(n->kube);
	publish_stop(n);
	front_drain(n->front, DRAIN_MS);
	atomic_store(&n->drained, true);
	inbox_wake(n);
	return NULL;
}

/* Requests under way are still answered: so the loop goes on meanwhile.  It may
 * give the front a new certificate, so only node_close frees the front. */
static enum code drain(struct node *n, struct err *e)
{
	pthread_t thread;
	enum code rc = E_OK;

	if (pthread_create(&thread, NULL, drain_main, n) != 0)
		return err_set(e, E_UNAVAILABLE, "cannot start a thread");
	while (rc == E_OK && !atomic_load(&n->drained))
		rc = turn(n, e);
	/* A loop that cannot go on still answers, with what went wrong. */
	while (!atomic_load(&n->drained)) {
		proposals_close(n);
		reads_close(n);
		(void)inbox_wait(n, 100);
		inbox_run(n);
	}
	pthread_join(thread, NULL);
	return rc;
}

static enum code run(struct node *n, struct err *e)
{
	enum code rc = E_OK, stopped;

	if (n->datadir.id == 0)
		rc = joining_wait(n, e);
	if (rc != E_OK || atomic_load(&n->stop))
		return rc;
	rc = start(n, e);
	while (rc == E_OK && !atomic_load(&n->stop))
		rc = turn(n, e);
	if (rc == E_OK)
		rc = wait_for_others(n, e);
	if (rc != E_OK)
		return rc; /* as after a crash: nothing more is promised */
	log_event(EV_stopping, "id=%llu", (unsigned long long)n->id);
	rc = hand_over(n, e);
	stopped = drain(n, rc == E_OK ? e : NULL);
	if (n->heads.unkept)
		fork_keep(n);
	if (rc == E_OK)
		rc = stopped;
	if (rc == E_OK)
		rc = store_state_commit(n->store, e);
	if (rc == E_OK)
		rc = fence_review(n, e);
	history_file_save(n);
	indexer_stop(n);
	census_stop(n->census);
	return rc == E_OK ? integrity_stop(n, e) : rc;
}

enum code node_run(struct node *n, struct err *e)
{
	enum code rc = run(n, e);

	if (rc != E_OK)
		integrity_fail(n);
	return rc;
}
