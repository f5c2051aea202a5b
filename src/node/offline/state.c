/* state.c -- Whether this node is offline, and what its journal holds. */
#include "node/core/node.h"
#include "node/offline/offline.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/log_event.h"
#include "base/shown.h"

#define SILENT_MS 1500 /* of a majority */

/* ---- The journal ---- */

enum code offline_note(
    struct node *n, size_t at, const struct journaled *r, struct err *e)
{
	struct offline_state *o = &n->offline;
	const struct ca_issue *i = &r->entry.u.issue;

	if (r->entry.kind == CA_ADMIN) {
		const struct ca_envelope *env = &r->entry.u.admin;

		o->revoked_ms = r->entry.offline_ms;
		if (lift_by_ids(env->commands, env->commands_n) != NULL &&
		    o->lifted_ms < o->revoked_ms)
			o->lifted_ms = o->revoked_ms;
		return offline_blocks_note(n, at, &r->entry, e);
	}
	o->newest_ms = i->offline_ms;
	return tally_add(&o->tally, i, r->bytes.len, e);
}

void offline_lose(struct node *n, const char *why)
{
	log_event(EV_journal_lost, "why=\"%s\"", why);
	if (n->offline.lost[0] == '\0')
		text_fit(n->offline.lost, sizeof(n->offline.lost), "%s", why);
}

void offline_refuse(struct node *n, const char *why)
{
	log_event(EV_late_revocation_refused, "why=\"%s\"", why);
	text_fit(n->offline.refused, sizeof(n->offline.refused), "%s", why);
}

static enum code load(struct node *n, struct err *e)
{
	struct offline_state *o = &n->offline;
	size_t count = journal_count(o->journal);
	enum code rc = E_OK;

	for (size_t at = 0; at < count && rc == E_OK; at++) {
		struct journaled *r;

		rc = journaled_read(o->journal, at, &r, e);
		if (rc == E_CORRUPT) {
			rc = E_OK; /* the merge reports it */
			continue;
		}
		if (rc == E_OK)
			rc = offline_note(n, at, r, e);
		if (rc == E_OK && o->merged == at &&
		    journaled_is_logged(r, n->ca))
			o->merged++;
		journaled_free(r);
	}
	if (journal_is_damaged(o->journal))
		offline_lose(n, DATADIR_JOURNAL " is damaged");
	return rc;
}

enum code offline_start(struct node *n, struct err *e)
{
	struct journal *j = NULL;
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), n->dir, DATADIR_JOURNAL, e);

	if (rc == E_OK)
		rc = journal_open(&j, path, e);
	n->offline.journal = j;
	if (rc == E_OK)
		rc = load(n, e);
	n->offline.enforcement.due = rc == E_OK && offline_revocations(n) > 0;
	(void)suspended_follow(n);
	return rc;
}

void offline_stop(struct node *n)
{
	journal_close(atomic_exchange(&n->offline.journal, NULL));
	tally_clear(&n->offline.tally);
	free(n->offline.blocks);
	preview_free(n);
	buf_free(&n->offline.enforcement.unsaved);
	buf_free(&n->offline.crls.ders);
}

size_t offline_waiting(const struct node *n)
{
	struct journal *j = n->offline.journal;

	return j == NULL ? 0 : journal_count(j) - n->offline.merged;
}

size_t offline_revocations(const struct node *n)
{
	const struct offline_state *o = &n->offline;
	size_t count = 0;

	for (size_t i = 0; i < o->blocks_n; i++)
		count += o->blocks[i].at >= o->merged &&
			 (i == 0 || o->blocks[i - 1].at != o->blocks[i].at);
	return count;
}

bool offline_is_complete(const struct node *n)
{
	return offline_waiting(n) == 0 && n->offline.under_way == 0 &&
	       n->offline.lost[0] == '\0' &&
	       (n->relog == NULL || n->view->policy.offline_window_s == 0);
}

enum code offline_clear(struct node *n, struct err *e)
{
	struct offline_state *o = &n->offline;
	enum code rc = journal_clear(o->journal, e);

	if (rc != E_OK)
		return rc;
	o->merged = 0;
	o->blocks_n = 0;
	o->newest_ms = o->revoked_ms = o->lifted_ms = 0;
	tally_clear(&o->tally);
	return E_OK;
}

static enum code entry_at(
    struct journal *j, size_t at, struct buf *entry, struct err *e)
{
	struct journaled *r;
	enum code rc = journaled_read(j, at, &r, e);

	if (rc == E_OK && !buf_add_span(entry, r->raw))
		rc = err_nomem(e);
	journaled_free(r);
	return rc;
}

enum code offline_next(
    void *ctx, uint64_t *cursor, struct buf *entry, struct err *e)
{
	struct offline_state *o = &((struct node *)ctx)->offline;
	struct journal *j = o->journal;
	size_t merged = o->merged;

	if (*cursor < merged)
		*cursor = merged;
	return j == NULL ? E_NOTFOUND : entry_at(j, (*cursor)++, entry, e);
}

enum code offline_find(void *ctx, const uint8_t serial[CA_SERIAL_LEN],
    struct buf *entry, struct err *e)
{
	struct journal *j = ((struct node *)ctx)->offline.journal;
	size_t at;

	if (j == NULL || !journal_find(j, serial, &at))
		return E_NOTFOUND;
	return entry_at(j, at, entry, e);
}

/* ---- Offline and online ---- */

static bool is_allowed(const struct node *n)
{
	const struct ca_node *self = node_self(n);

	return self != NULL && !self->removed && self->has_issuer &&
	       self->member == CA_MEMBER_VOTER &&
	       n->view->policy.offline_window_s != 0;
}

void offline_prepare(struct node *n)
{
	struct offline_state *o = &n->offline;
	struct err e = {0};

	o->unprepared[0] = '\0';
	if (is_allowed(n) && !n->space.low &&
	    journal_prepare(o->journal, &e) != E_OK)
		text_fit(o->unprepared, sizeof(o->unprepared), "%s", e.text);
}

static bool hears_majority(struct node *n, const struct raft_status *st)
{
	uint64_t now = clock_mono_ms();
	size_t heard = 0;

	for (size_t i = 0; i < st->conf.voters_n; i++) {
		const struct peer *p = peers_find(n, st->conf.voters[i]);

		heard += st->conf.voters[i] == n->id ||
			 (p != NULL && p->heard_ms != 0 &&
			     now - p->heard_ms < SILENT_MS);
	}
	return heard > st->conf.voters_n / 2;
}

/* An election among voters that hear each other gets time to finish. */
static bool has_lost_quorum(struct node *n)
{
	uint64_t now = clock_mono_ms();
	struct raft_status st;

	if (n->leader != 0 || now - n->started_ms < NODE_SILENT_MS)
		return false;
	raft_status(n->raft, &st);
	if (store_applied(n->store) < st.hard.commit)
		return false;
	return !hears_majority(n, &st) ||
	       now - atomic_load(&n->in_touch_ms) >=
		   SILENT_MS + n->datadir.config.election_ms;
}

/* A heartbeat names the leader, but only a status tells how far it is. */
static bool knows_lag(struct node *n)
{
	const struct peer *p = peers_find(n, n->leader);

	return p == NULL ||
	       (p->status_ms != 0 &&
		   clock_mono_ms() - p->status_ms < NODE_SILENT_MS);
}

/* Until then its requests would only time out. */
static bool has_caught_up(struct node *n)
{
	for (size_t i = 0; i < n->peers_n; i++)
		if (n->peers[i].stalled != NULL)
			return false; /* the leader is about to step down */
	return n->leader != 0 && !n->clock.doubted && knows_lag(n) &&
	       report_lag(n) <= NODE_LAG_MAX;
}

/* A peer with a failing disk makes a quorum for a second at a time.  Requests
 * fail at each loss, so after one such quorum the next must last. */
static bool is_steady(const struct offline_state *o, uint64_t now_ms)
{
	return !o->relapsed || now_ms - o->leaderless_ms >= NODE_SILENT_MS;
}

bool offline_watch(struct node *n)
{
	struct offline_state *o = &n->offline;
	uint64_t now = clock_mono_ms();

	if (n->leader == 0)
		o->leaderless_ms = now;
	if (o->since_ms == 0 && is_allowed(n) && has_lost_quorum(n)) {
		o->relapsed = now - o->online_ms < NODE_SILENT_MS;
		o->since_ms = clock_unix_ms();
		o->enforcement.due = true;
		log_event(EV_offline, "until_ms=%llu",
		    (unsigned long long)node_window_closes_ms(n));
		return true;
	}
	if (o->since_ms != 0 &&
	    (!is_allowed(n) || (has_caught_up(n) && is_steady(o, now)))) {
		o->online_ms = now;
		o->since_ms = 0;
		log_event(EV_online, "journaled=%zu", offline_waiting(n));
	}
	return false;
}
