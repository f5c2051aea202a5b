/* merge.c -- The journal goes to the log in batches.  Raft may lose or reorder
 * the proposals of one batch, so a record that depends on an earlier one begins
 * a new batch.  A crash needs no bookkeeping: what the state has is skipped,
 * and what is proposed twice has no effect. */
#include "node/core/node.h"
#include "node/issuance/merge.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/shown.h"

#define RETRY_MS 200
#define MARK_AGAIN_MS 10000

static void note_refusal(struct node *n, const struct front_applied *r)
{
	char why[sizeof(n->offline.lost)];

	if (!n->merge.is_revocation) {
		text_fit(why, sizeof(why), "the log refused one: %s", r->why);
		offline_lose(n, why);
	} else if (r->outcome != CA_REPLAYED) {
		text_fit(why, sizeof(why), "%s%s",
		    n->merge.is_lift ? "it was the lift of a block: " : "",
		    r->why);
		offline_refuse(n, why);
	}
}

static void on_answer(void *arg, const struct front_applied *r)
{
	struct node *n = arg;

	if (--n->merge.waits == 0 && r->code == E_OK && !n->merge.again)
		batch_end(&n->merge.batch, clock_mono_us());
	if (r->code == E_OK)
		return;
	if (r->index == 0)
		n->merge.again = true;
	else
		note_refusal(n, r);
}

static bool depends_on_batch(struct node *n, const struct journaled *r)
{
	const struct ca_issue *i = &r->entry.u.issue;
	struct ca_record parent;

	return r->entry.kind == CA_ADMIN ||
	       (i->has_parent && ca_record_by_serial(
				     n->ca, i->parent, &parent, NULL) != E_OK);
}

/* E_NOTFOUND: it belongs to the next batch. */
static enum code propose(
    struct node *n, const struct journaled *r, struct err *e)
{
	struct merge *m = &n->merge;
	struct buf entry = {0};
	enum code rc;

	if (journaled_is_logged(r, n->ca))
		return E_OK;
	if (m->waits > 0 && (m->is_revocation || depends_on_batch(n, r)))
		return E_NOTFOUND;
	m->is_revocation = r->entry.kind == CA_ADMIN;
	m->is_lift =
	    m->is_revocation && lift_by_ids(r->entry.u.admin.commands,
				    r->entry.u.admin.commands_n) != NULL;
	rc = journaled_restamp(r, clock_unix_ms(), n->id, &entry, e);
	if (rc == E_OK)
		rc = proposals_propose_for(n, &entry, on_answer, n, e);
	m->waits += rc == E_OK;
	buf_free(&entry);
	return rc;
}

/* Proposes at most so many records from *end on, and advances that. */
static void propose_batch(struct node *n, size_t *end, size_t most)
{
	struct merge *m = &n->merge;
	struct err e = {0};
	enum code rc = E_OK;

	for (size_t k = 0; k < most && rc == E_OK; k++) {
		struct journaled *r;

		rc = journaled_read(n->offline.journal, *end, &r, &e);
		if (rc == E_OK) {
			rc = propose(n, r, &e);
		} else if (rc == E_CORRUPT) {
			offline_lose(n, e.text);
			rc = E_OK;
		} else if (rc == E_IO) {
			log_event(EV_journal_failed, "why=\"%s\"", e.text);
		}
		*end += rc == E_OK;
		journaled_free(r);
	}
	batch_begin(&m->batch, m->waits, clock_mono_us());
	if (rc != E_OK && rc != E_NOTFOUND)
		m->retry_ms =
		    clock_mono_ms() + (rc == E_IO ? MARK_AGAIN_MS : RETRY_MS);
}

/* Lifts go first.  A block that the log had without its lift, even for one
 * entry, would revoke what other nodes have issued since the lift. */
static void propose_next(struct node *n)
{
	struct merge *m = &n->merge;
	size_t at;

	if (offline_next_lift(n, m->lifts_done, &at)) {
		m->lifts_end = at;
		propose_batch(n, &m->lifts_end, 1);
	} else {
		m->end = n->offline.merged;
		propose_batch(n, &m->end, batch_size(&m->batch));
	}
}

static void on_marked(
    void *arg, const struct err *fault, const struct ca_signed_head *head)
{
	struct node *n = arg;

	(void)head;
	if (fault == NULL)
		n->merge.retry_ms = 0;
}

/* What no majority has signed for is not given up. */
static void finish(struct node *n)
{
	struct merge *m = &n->merge;
	struct err e = {0};

	if (m->done_index == 0) {
		m->done_index = ca_applied(n->ca);
		log_event(EV_journal_merged, "records=%zu index=%llu",
		    (size_t)n->offline.merged,
		    (unsigned long long)m->done_index);
	}
	/* After a crash, a node without a quorum has only its durable state. */
	if (store_durable_applied(n->store) < m->done_index)
		return;
	m->retry_ms = clock_mono_ms() + MARK_AGAIN_MS;
	if (n->heads.newest.head.index < m->done_index)
		proposals_mark(n, random_u64() | 1, on_marked, n);
	else if (offline_clear(n, &e) == E_OK)
		*m = (struct merge){0};
	else
		log_event(EV_journal_failed, "why=\"%s\"", e.text);
}

/* What `recover` left to be logged again may be a record's parent. */
bool merge_is_possible(struct node *n)
{
	return n->leader != 0 && n->relog == NULL && n->offline.since_ms == 0 &&
	       n->view != NULL && n->diverged.why[0] == '\0' &&
	       !n->space.gone && report_lag(n) <= NODE_LAG_MAX;
}

void merge_run(struct node *n)
{
	struct offline_state *o = &n->offline;
	struct merge *m = &n->merge;

	if (m->waits > 0 || journal_bytes(o->journal) == 0)
		return;
	if (m->again)
		batch_fail(&m->batch);
	else if (m->end > o->merged)
		o->merged = m->end;
	else if (m->lifts_end > m->lifts_done)
		m->lifts_done = m->lifts_end;
	m->end = m->lifts_end = 0;
	m->again = false;
	if (o->since_ms != 0)
		m->retry_ms = 0;
	if (!merge_is_possible(n) || clock_mono_ms() < m->retry_ms)
		return;
	if (offline_waiting(n) > 0) {
		m->done_index = 0;
		propose_next(n);
		inbox_wake(n);
	} else if (offline_is_complete(n)) {
		finish(n);
	}
}
