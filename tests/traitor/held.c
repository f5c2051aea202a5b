/* held.c -- what this member's node holds: its log, and its state as the chunks
 * of a snapshot. */
#include "traitor.h"

#include <limits.h>
#include <stdlib.h>

#include "base/fs.h"

#define EARLY 40 /* entries, and of every kind */
#define CHUNK_BYTES (64U << 10)

static struct store *store;
static struct raft_storage held_log;
static struct store_snapshot *state;
static struct ca_view *view;

enum code held_open(struct traitor *t, struct err *e)
{
	char dir[PATH_MAX];
	struct store_config c = {.dir = dir};
	enum code rc = fs_join(dir, sizeof(dir), t->dir, DATADIR_NODE, e);

	if (store != NULL)
		return E_OK;
	if (rc == E_OK)
		rc = store_open(&store, &c, e);
	if (rc != E_OK)
		return rc;
	store_raft_storage(store, &held_log);
	return store_snapshot_open(store, 0, &state, e);
}

void held_close(void)
{
	ca_view_unref(view);
	store_snapshot_close(state);
	store_close(store);
}

struct raft_entry *held_entry(struct traitor *t)
{
	uint64_t first = store_first_index(store);
	uint64_t n = store_last_index(store) - first + 1;
	struct raft_entry *entry = NULL;
	size_t got;

	if (n > EARLY && traitor_below(t, 4) > 0)
		n = EARLY;
	first += traitor_below(t, n);
	if (held_log.entries(held_log.ctx, first, first + 1, SIZE_MAX, &entry,
		&got) != RAFT_OK)
		return NULL;
	return entry;
}

enum code held_issuer(
    const uint8_t *key_id, struct pki_issuer *out, struct err *e)
{
	struct ca *ca = NULL;
	struct ca_db db;
	enum code rc = E_OK;

	if (view == NULL) {
		store_state_db(store, &db);
		if ((rc = ca_open(&ca, db, pki_ca_crypto(), e)) == E_OK)
			rc = ca_view_load(ca, &view, e);
		ca_close(ca);
	}
	if (rc != E_OK)
		return rc;
	return pki_issuer_from_cert(ca_view_issuer(view, key_id)->cert, out, e);
}

void held_begin(struct traitor *t, struct held_stream *s, uint64_t to,
    raft_term term, raft_index index)
{
	free(s->rows);
	*s = (struct held_stream){.id = traitor_random(t)};
	store_snapshot_meta(state, &s->snapshot);
	s->snapshot.index = index;
	s->head = t->head;
	s->message = (struct raft_message){.type = RAFT_MSG_SNAP,
	    .from = t->self,
	    .to = to,
	    .term = term,
	    .snapshot = &s->snapshot};
}

bool held_next(struct held_stream *s, struct wire_mesh *w)
{
	const struct store_row *rows = NULL;
	struct err e;
	size_t n = 0;

	free(s->rows);
	s->rows = NULL;
	if (s->seq > 0 && store_snapshot_next(state, &s->pos, CHUNK_BYTES,
			      &rows, &n, &e) != E_OK)
		return false;
	if ((s->rows = calloc(n + 1, sizeof(*s->rows))) == NULL)
		return false;
	for (size_t i = 0; i < n; i++)
		s->rows[i] = (struct wire_row){(uint32_t)rows[i].table,
		    rows[i].key, rows[i].val, rows[i].more};
	w->kind = WIRE_CHUNK;
	w->u.chunk = (struct wire_chunk){.stream = s->id,
	    .seq = s->seq,
	    .message = s->seq == 0 ? &s->message : NULL,
	    .rows = s->rows,
	    .rows_n = n,
	    .last = s->seq > 0 && n == 0,
	    .head = s->seq > 0 && n == 0 ? &s->head : NULL};
	s->seq++;
	return true;
}
