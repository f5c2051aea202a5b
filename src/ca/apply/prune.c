/* prune.c -- records that policy keeps no longer.
 *
 * At a mark all nodes alike say up to which entry they have gone: META_PRUNED.
 * From then on nothing finds them by serial, identity or pod, and so no outcome
 * depends on what a disk still has.  Each clears them away afterwards, some at
 * each few entries, and not while it sends a snapshot, whose receiver must not
 * lack more than that snapshot says.
 *
 * Their leaves stay, so that the tree is whole and whatever was kept can be
 * proved: a row has a run of them, under the index of the last.  What operators
 * ordered, and so whatever trust follows from, stays as it is.  So do
 * long-lived certificates, which could outlive any retention period. */
#include <string.h>

#include "ca/internal.h"
#include "ca/tlog/tlog.h"

#define RUN 54   /* leaves: a row fills a page of its own */
#define EVERY 16 /* leaves: more go than come */
#define NAMES 5  /* rows of indexes that a record has */

/* ---- Up to where ---- */

enum code prune_mark(struct ca *ca, struct err *e)
{
	uint64_t now_s = ca->meta.time_ms / 1000, from, keep_s;
	const struct ca_view *v;
	uint8_t row[8];
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK)
		return rc;
	keep_s = v->policy.retention_s;
	if (keep_s == 0 || keep_s >= now_s)
		return E_OK;
	rc = index_since(ca, (now_s - keep_s) * 1000, &from, e);
	if (rc != E_OK || from <= ca->pruned + 1)
		return rc;
	ca->pruned = from - 1;
	return state_put(ca, CA_T_META, span_str(META_PRUNED),
	    number_key(row, ca->pruned), e);
}

uint64_t ca_pruned(const struct ca *ca)
{
	return ca->pruned;
}

void ca_keep(struct ca *ca, bool all)
{
	ca->keeps = all;
}

/* ---- Rows ---- */

/* ---- Clearing away ---- */

struct run {
	uint8_t row[8 + RUN * LEAF_LEN];
	uint64_t index[RUN], upto;
	size_t n;
	struct {
		enum ca_table table;
		uint8_t key[INDEX_KEY_LEN];
	} names[RUN * NAMES];
	size_t names_n;
};

static enum code take_name(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct run *r = arg;

	(void)val;
	if (key.len != INDEX_KEY_LEN || r->names_n == RUN * NAMES)
		return err_set(e, E_INTERNAL, "a row of table %d", (int)t);
	r->names[r->names_n].table = t;
	memcpy(r->names[r->names_n++].key, key.p, key.len);
	return E_OK;
}

static enum code take_record(
    struct run *r, const struct record_row *row, struct span val, struct err *e)
{
	if (r->n == 0)
		put_u64be(r->row, row->record.leaf | IS_RUN);
	leaf_write(r->row + 8 + r->n * LEAF_LEN, &row->record, val);
	r->index[r->n++] = r->upto = row->record.index;
	return derived_rows(row, take_name, r, e);
}

/* The next row that is a run, or a record that can go. */
static enum code next_of_them(const struct ca *ca, uint64_t after, uint64_t *at,
    bool *is_run, struct err *e)
{
	struct record_row row;
	struct span val;
	enum code rc;

	*at = after;
	do {
		rc = ca_row_next(ca, *at, at, &val, e);
		*is_run = rc == E_OK && row_is_run(val);
		if (rc != E_OK || *is_run)
			return rc;
		rc = row_record_read(val, *at, &row, e);
	} while (rc == E_OK && record_stays(&row));
	return rc;
}

/* The last run: after a start nobody knows it. */
static enum code find_cleared(struct ca *ca, struct err *e)
{
	uint64_t lo = 0, hi = ca->pruned + 1, at;
	bool is_run;

	while (lo + 1 < hi) {
		uint64_t mid = lo + (hi - lo) / 2;
		enum code rc = next_of_them(ca, mid - 1, &at, &is_run, e);

		if (rc != E_OK)
			return rc;
		*(is_run ? &lo : &hi) = is_run ? at : mid;
	}
	ca->cleared = lo;
	return E_OK;
}

/* The next records that go: RUN of them, or those up to one that stays, or that
 * one alone.  Nodes come to the same runs, whenever they do.  r->upto is 0: not
 * all have gone yet. */
static enum code gather(const struct ca *ca, struct run *r, struct err *e)
{
	uint64_t at = ca->cleared;
	struct record_row row = {0};
	struct span val;

	while (r->n < RUN) {
		enum code rc = ca_row_next(ca, at, &at, &val, e);

		if (rc != E_OK || at > ca->pruned) {
			r->upto = 0;
			return rc == E_NOTFOUND ? E_OK : rc;
		}
		if (!row_is_run(val) &&
		    (rc = row_record_read(val, at, &row, e)) != E_OK)
			return rc;
		if (row_is_run(val) || record_stays(&row)) {
			r->upto = r->n == 0 ? at : r->upto;
			return E_OK;
		}
		if ((rc = take_record(r, &row, val, e)) != E_OK)
			return rc;
	}
	return E_OK;
}

static enum code replace(struct ca *ca, const struct run *r, struct err *e)
{
	const struct ca_db *db = &ca->db;
	uint8_t key[8];
	enum code rc = E_OK;

	for (size_t i = 0; i < r->names_n && rc == E_OK; i++)
		rc = db->ops->del(db->ctx, r->names[i].table,
		    span_of(r->names[i].key, INDEX_KEY_LEN), e);
	for (size_t i = 0; i < r->n && rc == E_OK; i++)
		rc = db->ops->del(
		    db->ctx, CA_T_RECORD, number_key(key, r->index[i]), e);
	return rc == E_OK && r->n > 0
		   ? db->ops->put(db->ctx, CA_T_RECORD,
			 number_key(key, r->upto),
			 span_of(r->row, 8 + r->n * LEAF_LEN), e)
		   : rc;
}

enum code prune_some(struct ca *ca, struct err *e)
{
	struct run r;
	enum code rc = E_OK;

	if (ca->keeps || ca->meta.tree_size % EVERY != 0 ||
	    ca->pruned < ca->cleared + RUN)
		return E_OK;
	if (ca->cleared == 0)
		rc = find_cleared(ca, e);
	r.n = r.names_n = 0;
	if (rc != E_OK || (rc = gather(ca, &r, e)) != E_OK || r.upto == 0)
		return rc;
	ca->cleared = r.upto;
	return replace(ca, &r, e);
}
