/* deltas.c -- Writes and replays the rows of deltas.
 *
 * A delta names its range by key.  A running node splits ranges but never joins
 * them, so each lies within one range of the summary, and splits need no
 * record.
 */
#include "store/deltas.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "store/summary_file.h"

/* Sorts before the other names, so the newest row tends to share their page,
 * which every commit writes anyway. */
#define PREFIX '+'
#define NAME_LEN (1 + 16 + 8)

/* The backlog counts new rows, because a start reads a range that has grown in
 * one piece, and a fixed amount for each delta.  A large summary takes longer
 * to save, and so is saved less often. */
#define BACKLOG_PER_DELTA 128
#define BACKLOG_MIN (16U << 20)
#define BACKLOG_PER_RANGE 256

static void name_row(char name[NAME_LEN + 1], uint64_t txn, uint32_t part)
{
	snprintf(name, NAME_LEN + 1, "%c%016llx%08x", PREFIX,
	    (unsigned long long)txn, part);
}

static bool is_delta_row(const MDB_val *name)
{
	return name->mv_size == NAME_LEN &&
	       *(const char *)name->mv_data == PREFIX;
}

static void add_totals(struct deltas *d, const struct range_list *l)
{
	for (size_t i = 0; i < l->n; i++) {
		d->sum += l->v[i].sum;
		d->bytes += l->v[i].bytes;
	}
}

static enum code make_stamp(const struct env *v, MDB_txn *txn,
    const struct deltas *d, uint8_t out[STAMP_LEN], struct err *e)
{
	static const char *const names[] = {META_APPLIED, META_VOTED};
	uint32_t crc = 0;

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		struct span row;
		enum code rc = meta_get(v, txn, names[i], &row, e);

		if (rc != E_OK && rc != E_NOTFOUND)
			return rc;
		crc = crc32c(crc, row.p, row.len);
	}
	put_u64be(out, mdb_txn_id(txn));
	put_u64be(out + 8, d->sum);
	put_u64be(out + 16, d->bytes);
	put_u32be(out + 24, crc);
	return E_OK;
}

/* ---- Recording ---- */

enum code deltas_begin(struct store *s, const struct range_list *l,
    uint8_t stamp[STAMP_LEN], struct err *e)
{
	MDB_txn *txn;
	enum code rc = env_begin(s->state, MDB_RDONLY, &txn, e);

	if (rc != E_OK)
		return rc;
	s->deltas = (struct deltas){.recording = true, .obsolete = true};
	add_totals(&s->deltas, l);
	rc = make_stamp(s->state, txn, &s->deltas, stamp, e);
	mdb_txn_abort(txn);
	return rc;
}

static enum code delete_rows(const struct env *v, MDB_txn *txn, struct err *e)
{
	MDB_val name, row;
	MDB_cursor *c;
	int lrc = mdb_cursor_open(txn, v->meta, &c);

	if (lrc != 0)
		return env_fail(v, lrc, "reading", e);
	while (
	    lrc == 0 && (lrc = mdb_cursor_get(c, &name, &row, MDB_NEXT)) == 0)
		if (is_delta_row(&name))
			lrc = mdb_cursor_del(c, 0);
	mdb_cursor_close(c);
	return lrc == MDB_NOTFOUND ? E_OK : env_fail(v, lrc, "writing", e);
}

static enum code put_rows(
    struct store *s, const struct range_list *l, struct err *e)
{
	char name[NAME_LEN + 1];
	enum code rc = E_OK;

	for (size_t i = 0; i < l->n && rc == E_OK;) {
		name_row(
		    name, mdb_txn_id(s->txn), (uint32_t)(i / DELTAS_PER_ROW));
		buf_clear(&s->scratch);
		for (size_t n = 0; n < DELTAS_PER_ROW && i < l->n; n++)
			summary_encode_range(&s->scratch, &l->v[i++]);
		if ((rc = buf_check(&s->scratch, e)) == E_OK)
			rc = meta_put(
			    s->state, s->txn, name, buf_span(&s->scratch), e);
	}
	return rc;
}

static enum code record(
    struct store *s, const struct range_list *l, struct err *e)
{
	struct deltas *d = &s->deltas;
	uint8_t stamp[STAMP_LEN];
	enum code rc = d->obsolete ? delete_rows(s->state, s->txn, e) : E_OK;

	d->obsolete = false;
	add_totals(d, l);
	if (rc != E_OK || (rc = put_rows(s, l, e)) != E_OK ||
	    (rc = make_stamp(s->state, s->txn, d, stamp, e)) != E_OK)
		return rc;
	return meta_put(
	    s->state, s->txn, META_STAMP, span_of(stamp, sizeof(stamp)), e);
}

enum code deltas_put(struct store *s, struct err *e)
{
	struct range_list l = {0};
	enum code rc;

	if (!s->use_summary || ranges_known(s->state) == NULL)
		return E_OK;
	rc = ranges_pending(s->state, &l) ? E_OK : err_nomem(e);
	for (size_t i = 0; i < l.n; i++)
		s->deltas.backlog +=
		    BACKLOG_PER_DELTA +
		    (l.v[i].bytes <= INT64_MAX ? l.v[i].bytes : 0);
	if (rc == E_OK && s->deltas.recording)
		rc = record(s, &l, e);
	free(l.v);
	return rc;
}

bool deltas_are_many(const struct store *s)
{
	const struct range_list *l = ranges_known(s->state);

	return l != NULL && s->deltas.backlog >= BACKLOG_MIN &&
	       s->deltas.backlog >= l->n * BACKLOG_PER_RANGE;
}

/* ---- Replaying ---- */

static bool add_rows_after(
    const struct env *v, MDB_txn *txn, uint64_t saved, struct range_list *l)
{
	char name[NAME_LEN + 1];
	MDB_val at = {NAME_LEN, name}, raw;
	MDB_cursor_op op = MDB_SET_RANGE;
	struct span row;
	MDB_cursor *c;
	bool ok = true;

	if (mdb_cursor_open(txn, v->meta, &c) != 0)
		return false;
	name_row(name, saved + 1, 0);
	while (
	    ok && mdb_cursor_get(c, &at, &raw, op) == 0 && is_delta_row(&at)) {
		memmove(name, at.mv_data, NAME_LEN);
		ok = meta_get(v, txn, name, &row, NULL) == E_OK &&
		     summary_add_deltas(l, row);
		op = MDB_NEXT;
	}
	mdb_cursor_close(c);
	return ok;
}

bool deltas_replay(
    const struct env *v, const uint8_t stamp[STAMP_LEN], struct range_list *l)
{
	struct span expected = span_of(stamp, STAMP_LEN);
	uint64_t saved = get_u64be(stamp);
	struct deltas totals = {0};
	uint8_t found[STAMP_LEN];
	MDB_txn *txn;
	bool ok = env_begin(v, MDB_RDONLY, &txn, NULL) == E_OK;

	if (ok && saved < mdb_txn_id(txn))
		ok = add_rows_after(v, txn, saved, l) &&
		     meta_get(v, txn, META_STAMP, &expected, NULL) == E_OK;
	add_totals(&totals, l);
	ok = ok && make_stamp(v, txn, &totals, found, NULL) == E_OK &&
	     span_eq(expected, span_of(found, sizeof(found)));
	mdb_txn_abort(txn);
	return ok;
}
