/* snapshot_out.c -- a snapshot on its way to a peer, in numbered chunks on a
 * channel of their own.
 *
 *	waits for a mark	the snapshot is of the state at that entry
 *	the first chunk		has no rows; the answer says which records the
 *				peer has already, of a stream that broke
 *	rows			WINDOW chunks under way; without an answer they
 *				are sent again from the last acknowledged one
 *	waits for signatures	the last chunk shows the head of that mark,
 *				signed by a majority: nobody takes a snapshot on
 *				its sender's word
 *	ends			when the last chunk is acknowledged
 *
 * It also ends when this node leads no more, when the peer refuses, or says
 * nothing for half a minute.  Raft hears how it ended, and asks for another if
 * the peer still needs one. */
#include "node/core/node.h"
#include "node/core/peers.h"
#include "node/raft/marks.h"
#include "node/raft/snapshot_out.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/metrics.h"

#define WINDOW MESH_SEND_CHUNKS
#define CHUNK_BYTES (128 * 1024)
#define QUIET_MS 1000    /* then send again what is not acknowledged */
#define GIVE_UP_MS 30000 /* without any answer */
#define AGAIN_MS 1000    /* after the last began, or was refused */

struct snapshot_out {
	struct store_snapshot *rows;  /* NULL: it waits for a mark */
	struct raft_message *message; /* goes with the first chunk */
	struct ca_signed_head head;   /* index 0: not signed yet */
	struct raft_snapshot meta;
	uint64_t asked; /* index that raft knows of; meta's may be later */
	uint64_t stream;
	uint64_t acked, next; /* chunks */
	uint64_t bytes;       /* of rows, each time they are sent */
	uint64_t last;        /* the last one's number, once known */
	bool end;             /* it is */
	/* where each chunk of the window begins, and the one after it */
	struct store_snapshot_pos at[WINDOW + 1];
	uint64_t begun_ms, sent_ms, progress_ms, heard_ms;
};

static void end_out(struct peer *p, bool ok)
{
	struct snapshot_out *s = p->sending;

	p->sending = NULL;
	log_event(ok ? EV_snapshot_sent : EV_snapshot_not_sent,
	    "peer=%llu index=%llu chunks=%llu bytes=%llu ms=%llu",
	    (unsigned long long)p->id, (unsigned long long)s->meta.index,
	    (unsigned long long)s->acked, (unsigned long long)s->bytes,
	    (unsigned long long)(clock_mono_ms() - s->begun_ms));
	store_snapshot_close(s->rows);
	free(s->message);
	free(s);
}

void snapshot_out_stop(struct node *n, struct peer *p, bool ok)
{
	if (p->sending == NULL)
		return;
	end_out(p, ok);
	if (n->raft != NULL)
		raft_report_snapshot(n->raft, p->id, ok);
}

/* False: later. */
static bool send_rows(
    struct node *n, struct peer *p, const struct store_row *rows, size_t rows_n)
{
	struct snapshot_out *s = p->sending;
	struct wire_row *out = calloc(rows_n + 1, sizeof(*out));
	struct wire_mesh w = {.kind = WIRE_CHUNK};
	uint64_t bytes = 0;
	bool sent;

	if (out == NULL)
		return false;
	for (size_t i = 0; i < rows_n; i++) {
		out[i] = (struct wire_row){.table = (uint32_t)rows[i].table,
		    .key = rows[i].key,
		    .value = rows[i].val,
		    .more = rows[i].more};
		bytes += rows[i].key.len + rows[i].val.len;
	}
	w.u.chunk = (struct wire_chunk){.stream = s->stream,
	    .seq = s->next,
	    .message = s->next == 0 ? s->message : NULL,
	    .rows = out,
	    .rows_n = rows_n,
	    .last = s->next > 0 && rows_n == 0};
	if (w.u.chunk.last)
		w.u.chunk.head = &s->head;
	sent = peers_tell(n, p->id, MESH_SNAPSHOTS, &w);
	free(out);
	if (sent) {
		s->bytes += bytes;
		metric_add(M_snapshot_sent_bytes, bytes);
	}
	return sent;
}

/* Where the rows begin is known when the first is acknowledged. */
static uint64_t window_end(const struct snapshot_out *s)
{
	return s->acked == 0 ? 1 : s->acked + WINDOW;
}

/* As many chunks as the window and the mesh take. */
static enum code send_more(struct node *n, struct peer *p, struct err *e)
{
	struct snapshot_out *s = p->sending;

	while (s->next < window_end(s) && !(s->end && s->next > s->last)) {
		struct store_snapshot_pos pos = s->at[s->next % (WINDOW + 1)];
		const struct store_row *rows = NULL;
		size_t rows_n = 0;
		enum code rc = E_OK;

		if (s->next > 0)
			rc = store_snapshot_next(
			    s->rows, &pos, CHUNK_BYTES, &rows, &rows_n, e);
		if (rc != E_OK)
			return rc;
		if (s->next > 0 && rows_n == 0 && s->head.head.index == 0)
			return E_OK; /* it will be signed: then it goes on */
		if (!send_rows(n, p, rows, rows_n))
			return E_OK; /* the clock tries again */
		if (s->next > 0 && rows_n == 0) {
			s->end = true;
			s->last = s->next;
		}
		s->next++;
		s->at[s->next % (WINDOW + 1)] = pos;
		s->sent_ms = clock_mono_ms();
	}
	return E_OK;
}

static void go_on(struct node *n, struct peer *p)
{
	struct err e = {0};

	if (p->sending->rows == NULL || send_more(n, p, &e) == E_OK)
		return;
	log_event(EV_snapshot_read_failed, "peer=%llu why=\"%s\"",
	    (unsigned long long)p->id, e.text);
	snapshot_out_stop(n, p, false);
}

/* The first chunk's message is for the state as it is now: raft asked for an
 * older one. */
static enum code open_rows(
    struct node *n, struct snapshot_out *s, struct err *e)
{
	struct raft_message copy = *s->message, *message;
	enum code rc = store_snapshot_open(n->store, s->asked, &s->rows, e);

	if (rc != E_OK)
		return rc;
	store_snapshot_meta(s->rows, &s->meta);
	copy.snapshot = &s->meta;
	if ((message = raft_message_copy(&copy)) == NULL)
		return err_nomem(e);
	free(s->message);
	s->message = message;
	s->heard_ms = s->progress_ms = clock_mono_ms();
	return E_OK;
}

void snapshot_out_open(struct node *n)
{
	for (size_t i = 0; i < n->peers_n; i++) {
		struct peer *p = &n->peers[i];
		struct snapshot_out *s = p->sending;
		struct err e = {0};

		if (s == NULL || s->rows != NULL)
			continue;
		if (open_rows(n, s, &e) != E_OK) {
			log_event(EV_snapshot_open_failed,
			    "peer=%llu why=\"%s\"", (unsigned long long)p->id,
			    e.text);
			snapshot_out_stop(n, p, false);
			continue;
		}
		log_event(EV_snapshot_begins, "peer=%llu index=%llu",
		    (unsigned long long)p->id,
		    (unsigned long long)s->meta.index);
		go_on(n, p);
	}
}

void snapshot_out_signed(struct node *n, const struct ca_signed_head *head)
{
	for (size_t i = 0; i < n->peers_n; i++) {
		struct snapshot_out *s = n->peers[i].sending;

		if (s == NULL || s->rows == NULL ||
		    s->meta.index != head->head.index)
			continue;
		s->head = *head;
		go_on(n, &n->peers[i]);
	}
}

static struct snapshot_out *out_new(const struct raft_message *m)
{
	struct snapshot_out *s = calloc(1, sizeof(*s));

	if (s == NULL || (s->message = raft_message_copy(m)) == NULL) {
		free(s);
		return NULL;
	}
	s->asked = m->snapshot->index;
	s->stream = random_u64();
	s->begun_ms = s->sent_ms = clock_mono_ms();
	s->progress_ms = s->heard_ms = s->begun_ms;
	return s;
}

void snapshot_out_start(struct node *n, const struct raft_message *m)
{
	struct peer *p = peers_find(n, m->to);
	uint64_t now = clock_mono_ms();

	/* One of an earlier term: raft no longer knows of it, and would take
	 * its end for that of the new one. */
	if (p != NULL && p->sending != NULL)
		end_out(p, false);
	/* Each costs a mark and a copy of all that changes, and the peer all
	 * its rows before it can say no. */
	if (p != NULL && !level_peer_lacks(n, p) &&
	    (p->snapshot_ms == 0 || now - p->snapshot_ms >= AGAIN_MS)) {
		p->snapshot_ms = now;
		p->sending = out_new(m);
	}
	if (p == NULL || p->sending == NULL)
		raft_report_snapshot(n->raft, m->to, false);
	else
		marks_want(n);
}

void snapshot_out_ack(struct node *n, struct peer *p, const struct wire_ack *a)
{
	struct snapshot_out *s = p->sending;

	if (s == NULL || a->stream != s->stream)
		return;
	if (a->failed) {
		p->snapshot_ms = clock_mono_ms();
		snapshot_out_stop(n, p, false);
		return;
	}
	if (a->next_seq > s->next)
		return; /* of chunks that were never sent */
	s->heard_ms = clock_mono_ms();
	if (s->acked == 0 && a->next_seq == 1)
		s->at[1].log = a->have == 0 ? 0 : a->have + 1;
	if (a->next_seq > s->acked) {
		s->acked = a->next_seq;
		s->progress_ms = s->heard_ms;
	}
	if (s->end && s->acked > s->last)
		snapshot_out_stop(n, p, true);
	else
		go_on(n, p);
}

bool snapshot_out_any(const struct node *n)
{
	for (size_t i = 0; i < n->peers_n; i++)
		if (n->peers[i].sending != NULL)
			return true;
	return false;
}

bool snapshot_out_lacks_majority(const struct peer *p)
{
	const struct snapshot_out *s = p->sending;

	return s != NULL && s->head.head.index == 0 &&
	       clock_mono_ms() - s->begun_ms > NODE_SILENT_MS;
}

uint64_t snapshot_out_index(const struct peer *p)
{
	return p->sending->asked;
}

void snapshot_out_tick(struct node *n)
{
	uint64_t now = clock_mono_ms();

	for (size_t i = 0; i < n->peers_n; i++) {
		struct peer *p = &n->peers[i];
		struct snapshot_out *s = p->sending;

		if (s == NULL)
			continue;
		/* The next leader sends its own. */
		if (n->role != RAFT_LEADER || now - s->heard_ms > GIVE_UP_MS) {
			snapshot_out_stop(n, p, false);
			continue;
		}
		if (now - s->progress_ms > QUIET_MS &&
		    now - s->sent_ms > QUIET_MS)
			s->next = s->acked; /* its place is still known */
		go_on(n, p);
	}
}
