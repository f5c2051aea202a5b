/* ranges.c -- Keeps the sums of the ranges, and checks rows against them.
 *
 * Nothing is written to an unchecked range, so any transaction that begins
 * while it is unchecked has the rows that the summary describes.  No range is
 * split while one is unchecked, so their numbers hold until all are checked. */
#include "store/ranges.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "store/pages.h"

#define ROW_OVERHEAD 10 /* LMDB's node header and slot */
#define NONE SIZE_MAX

struct change {
	size_t range;
	uint64_t sum, bytes; /* to add, modulo 2^64 */
};

struct ranges {
	/* Of the list.  The writer reads keys and sums without it. */
	pthread_mutex_t lock;
	struct range_list list;
	atomic_size_t unchecked; /* ranges */
	_Atomic uint64_t unchecked_bytes;
	atomic_bool failed; /* a range is damaged */
	bool known;
	struct change *changes; /* of the open transaction */
	size_t changes_n, changes_cap;
};

bool range_list_add(struct range_list *l, const struct range *r)
{
	struct range *v = list_grow(l->v, l->n, &l->cap, sizeof(*v));

	if (v == NULL)
		return false;
	l->v = v;
	v[l->n++] = *r;
	return true;
}

static void count_row(struct range *r, struct span key, struct span row)
{
	r->sum += row.len >= 4 ? get_u32be(row.p) : 0;
	r->bytes += ROW_OVERHEAD + key.len + row.len;
}

size_t range_list_find(const struct range_list *l, struct span key)
{
	size_t low = 0, high = l->n;

	while (low + 1 < high) {
		size_t mid = low + (high - low) / 2;

		if (pages_key_order(range_key(&l->v[mid]), key) <= 0)
			low = mid;
		else
			high = mid;
	}
	return low;
}

struct range range_list_join(const struct range_list *l, size_t *at)
{
	struct range r = l->v[(*at)++];

	for (; *at < l->n && r.bytes < RANGE_BYTES / 2; ++*at) {
		r.sum += l->v[*at].sum;
		r.bytes += l->v[*at].bytes;
	}
	return r;
}

/* ---- Life ---- */

enum code ranges_open(struct env *v, MDB_txn *txn, struct err *e)
{
	MDB_stat st;
	int lrc = mdb_stat(txn, v->rows, &st);

	if (lrc != 0)
		return env_fail(v, lrc, "measuring", e);
	if ((v->ranges = calloc(1, sizeof(*v->ranges))) == NULL)
		return err_nomem(e);
	pthread_mutex_init(&v->ranges->lock, NULL);
	v->ranges->known = st.ms_entries == 0;
	return range_list_add(&v->ranges->list, &(struct range){0})
		   ? E_OK
		   : err_nomem(e);
}

void ranges_free(struct ranges *r)
{
	if (r == NULL)
		return;
	pthread_mutex_destroy(&r->lock);
	free(r->list.v);
	free(r->changes);
	free(r);
}

static void set_list(struct ranges *r, struct range_list *l)
{
	pthread_mutex_lock(&r->lock);
	free(r->list.v);
	r->list = *l;
	pthread_mutex_unlock(&r->lock);
	r->known = true;
	*l = (struct range_list){0};
}

void ranges_adopt(const struct env *v, struct range_list *l)
{
	uint64_t bytes = 0;
	size_t n = 0;

	/* next_needed relies on neighbors that fill several pages. */
	for (size_t at = 0; at < l->n; n++) {
		l->v[n] = range_list_join(l, &at);
		l->v[n].unchecked = true;
		bytes += l->v[n].bytes;
	}
	l->n = n;
	atomic_store(&v->ranges->unchecked, l->n);
	atomic_store(&v->ranges->unchecked_bytes, bytes);
	set_list(v->ranges, l);
}

const struct range_list *ranges_known(const struct env *v)
{
	return v->ranges->known ? &v->ranges->list : NULL;
}

/* ---- Checking ---- */

struct check {
	const struct env *env;
	struct range expected, next, found;
};

static enum code check_row(
    void *arg, struct span key, struct span row, struct err *e)
{
	struct check *c = arg;
	struct span val;

	count_row(&c->found, key, row);
	return row_value(c->env, key, row, &val, e);
}

/* False: another thread has checked it. */
static bool begin_check(struct ranges *r, size_t i, struct check *c)
{
	bool unchecked;

	pthread_mutex_lock(&r->lock);
	unchecked = r->list.v[i].unchecked;
	c->expected = r->list.v[i];
	if (i + 1 < r->list.n)
		c->next = r->list.v[i + 1];
	pthread_mutex_unlock(&r->lock);
	return unchecked;
}

static void set_checked(struct ranges *r, size_t i)
{
	pthread_mutex_lock(&r->lock);
	if (r->list.v[i].unchecked) {
		r->list.v[i].unchecked = false;
		atomic_fetch_sub(&r->unchecked_bytes, r->list.v[i].bytes);
		atomic_fetch_sub(&r->unchecked, 1);
	}
	pthread_mutex_unlock(&r->lock);
}

static enum code check_range(const struct env *v, size_t i, struct err *e)
{
	struct check c = {.env = v};
	MDB_txn *txn;
	enum code rc = env_begin(v, MDB_RDONLY, &txn, e);

	if (rc == E_OK && begin_check(v->ranges, i, &c)) {
		const struct pages_range keys = {
		    range_key(&c.expected), range_key(&c.next), check_row, &c};

		rc = pages_check_range(v, txn, &keys, e);
		if (rc == E_OK && (c.found.sum != c.expected.sum ||
				      c.found.bytes != c.expected.bytes))
			rc = err_set(e, E_CORRUPT,
			    "%s: the rows from table %d on (range %zu) are not "
			    "those that were written: the data on disk is "
			    "corrupt",
			    v->path, c.expected.key[0], i);
	}
	mdb_txn_abort(txn);
	if (rc == E_OK)
		set_checked(v->ranges, i);
	if (rc == E_CORRUPT) {
		atomic_store(&v->ranges->failed, true);
		atomic_store(v->damaged, true);
	}
	return rc;
}

/* The ranges on both sides count too.  They share pages with these, and LMDB
 * takes rows from a neighboring page when it deletes. */
static size_t next_needed(
    struct ranges *r, size_t at, struct span from, struct span upto)
{
	size_t first, last, found = NONE;

	if (atomic_load(&r->unchecked) == 0)
		return NONE;
	pthread_mutex_lock(&r->lock);
	first = range_list_find(&r->list, from);
	last = upto.len == 0 ? r->list.n : range_list_find(&r->list, upto) + 1;
	for (size_t i = first > at ? first - 1 : at;
	     i <= last && i < r->list.n && found == NONE; i++)
		if (r->list.v[i].unchecked)
			found = i;
	pthread_mutex_unlock(&r->lock);
	return found;
}

enum code ranges_need(
    const struct env *v, struct span from, struct span upto, struct err *e)
{
	enum code rc = E_OK;
	size_t i = 0;

	/* A caller that took the first error for a missing row must not go on
	 * to a wrong answer. */
	if (atomic_load(&v->ranges->failed))
		return err_set(
		    e, E_CORRUPT, "%s: the data on disk is corrupt", v->path);
	while (
	    rc == E_OK && (i = next_needed(v->ranges, i, from, upto)) != NONE)
		rc = check_range(v, i, e);
	return rc;
}

enum code ranges_need_last(const struct env *v, struct err *e)
{
	uint8_t last[RANGE_KEY_MAX];

	memset(last, 0xff, sizeof(last));
	return ranges_need(v, span_of(last, sizeof(last)), SPAN_EMPTY, e);
}

enum code ranges_check_all(
    const struct env *v, const atomic_bool *cancel, struct err *e)
{
	enum code rc = E_OK;
	size_t i = 0;

	while (rc == E_OK &&
	       (i = next_needed(v->ranges, i, SPAN_EMPTY, SPAN_EMPTY)) != NONE)
		rc = atomic_load(cancel)
			 ? err_set(e, E_UNAVAILABLE, "the check was canceled")
			 : check_range(v, i, e);
	return rc;
}

uint64_t ranges_unchecked(const struct env *v)
{
	return atomic_load(&v->ranges->unchecked_bytes);
}

/* ---- Cutting rows into ranges ---- */

/* Begin a range at the shortest key that lies after `before` and not after
 * `key`.  False if that is too long. */
static bool begin_between(struct range *r, struct span before, struct span key)
{
	size_t same = 0;

	while (same < before.len && same < key.len &&
	       before.p[same] == key.p[same])
		same++;
	if (same >= key.len || same >= RANGE_KEY_MAX)
		return false;
	*r = (struct range){.key_len = (uint8_t)(same + 1)};
	memcpy(r->key, key.p, same + 1);
	return true;
}

/* Count the rows from the key of out's only range up to `until`. */
static int cut_rows(MDB_cursor *c, struct span until, struct range_list *out)
{
	MDB_val at = {out->v[0].key_len, out->v[0].key}, row;
	struct span before = SPAN_EMPTY;
	struct range next;
	int lrc = mdb_cursor_get(
	    c, &at, &row, at.mv_size > 0 ? MDB_SET_RANGE : MDB_FIRST);

	for (; lrc == 0; lrc = mdb_cursor_get(c, &at, &row, MDB_NEXT)) {
		struct span key = span_of(at.mv_data, at.mv_size);

		if (until.len > 0 && pages_key_order(key, until) >= 0)
			break;
		if (out->v[out->n - 1].bytes >= RANGE_BYTES &&
		    begin_between(&next, before, key) &&
		    !range_list_add(out, &next))
			return ENOMEM;
		count_row(&out->v[out->n - 1], key,
		    span_of(row.mv_data, row.mv_size));
		before = key;
	}
	return lrc == MDB_NOTFOUND ? 0 : lrc;
}

static enum code cut(const struct env *v, struct range first, struct span until,
    struct range_list *out, struct err *e)
{
	MDB_cursor *c;
	MDB_txn *txn;
	enum code rc;
	int lrc;

	first.sum = first.bytes = 0;
	if (!range_list_add(out, &first))
		return err_nomem(e);
	if ((rc = env_begin(v, MDB_RDONLY, &txn, e)) != E_OK)
		return rc;
	if ((lrc = mdb_cursor_open(txn, v->rows, &c)) == 0) {
		lrc = cut_rows(c, until, out);
		mdb_cursor_close(c);
	}
	mdb_txn_abort(txn);
	if (out->n > 1 && out->v[out->n - 1].bytes < RANGE_BYTES / 2) {
		out->n--;
		out->v[out->n - 1].sum += out->v[out->n].sum;
		out->v[out->n - 1].bytes += out->v[out->n].bytes;
	}
	/* One that is still large has a large row, or long keys. */
	for (size_t i = 0; i < out->n; i++)
		out->v[i].split_at = out->v[i].bytes + RANGE_BYTES;
	return lrc == 0 ? E_OK : env_fail(v, lrc, "reading", e);
}

enum code ranges_build(const struct env *v, struct err *e)
{
	struct range_list all = {0};
	enum code rc = cut(v, (struct range){0}, SPAN_EMPTY, &all, e);

	if (rc == E_OK)
		set_list(v->ranges, &all);
	free(all.v);
	return rc;
}

/* Put the pieces in the place of range i. */
static bool replace(struct ranges *r, size_t i, const struct range_list *pieces)
{
	struct range_list *l = &r->list;
	size_t had = l->n;
	bool ok = true;

	pthread_mutex_lock(&r->lock);
	while (ok && l->n < had + pieces->n - 1)
		ok = range_list_add(l, &pieces->v[0]);
	if (ok) {
		memmove(l->v + i + pieces->n, l->v + i + 1,
		    (had - i - 1) * sizeof(*l->v));
		memcpy(l->v + i, pieces->v, pieces->n * sizeof(*l->v));
	} else {
		l->n = had;
	}
	pthread_mutex_unlock(&r->lock);
	return ok;
}

/* False if it stays as it is.  The pieces come from the disk, so they must add
 * up to what was written. */
static bool split(const struct env *v, size_t i)
{
	const struct range_list *l = &v->ranges->list;
	struct span until = i + 1 < l->n ? range_key(&l->v[i + 1]) : SPAN_EMPTY;
	struct range_list pieces = {0};
	uint64_t sum = 0, bytes = 0;
	bool ok = cut(v, l->v[i], until, &pieces, NULL) == E_OK;

	for (size_t j = 0; j < pieces.n; j++) {
		sum += pieces.v[j].sum;
		bytes += pieces.v[j].bytes;
	}
	if (ok && (sum != l->v[i].sum || bytes != l->v[i].bytes)) {
		atomic_store(v->damaged, true);
		ok = false;
	}
	ok = ok && replace(v->ranges, i, &pieces);
	free(pieces.v);
	return ok;
}

/* ---- Writing ---- */

static void note(struct ranges *r, struct span key, struct span row, bool add)
{
	struct range one = {0};
	struct change *c;

	if (!r->known)
		return;
	c = list_grow(r->changes, r->changes_n, &r->changes_cap, sizeof(*c));
	if (c == NULL) {
		r->known = false; /* the next start checks everything */
		return;
	}
	count_row(&one, key, row);
	r->changes = c;
	c[r->changes_n++] =
	    (struct change){.range = range_list_find(&r->list, key),
		.sum = add ? one.sum : 0 - one.sum,
		.bytes = add ? one.bytes : 0 - one.bytes};
}

void ranges_add(const struct env *v, struct span key, struct span row)
{
	note(v->ranges, key, row, true);
}

void ranges_remove(const struct env *v, struct span key, struct span row)
{
	note(v->ranges, key, row, false);
}

size_t ranges_changes(const struct env *v)
{
	return v->ranges->changes_n;
}

void ranges_rollback(const struct env *v, size_t keep)
{
	if (v->ranges != NULL)
		v->ranges->changes_n = keep;
}

static bool is_large(const struct range *r)
{
	return r->bytes >= 2 * (uint64_t)RANGE_BYTES && r->bytes >= r->split_at;
}

static int last_first(const void *a, const void *b)
{
	const struct change *x = a, *y = b;

	return (x->range < y->range) - (x->range > y->range);
}

bool ranges_pending(const struct env *v, struct range_list *out)
{
	struct ranges *r = v->ranges;

	if (r->changes_n > 0)
		qsort(
		    r->changes, r->changes_n, sizeof(*r->changes), last_first);
	for (size_t i = 0; i < r->changes_n;) {
		size_t at = r->changes[i].range;
		struct range delta = {.key_len = r->list.v[at].key_len};

		memcpy(delta.key, r->list.v[at].key, sizeof(delta.key));
		for (; i < r->changes_n && r->changes[i].range == at; i++) {
			delta.sum += r->changes[i].sum;
			delta.bytes += r->changes[i].bytes;
		}
		if (!range_list_add(out, &delta))
			return false;
	}
	return true;
}

void ranges_commit(const struct env *v)
{
	struct ranges *r = v->ranges;
	size_t large = 0;

	if (r == NULL)
		return;
	pthread_mutex_lock(&r->lock);
	for (size_t i = 0; i < r->changes_n; i++) {
		struct range *to = &r->list.v[r->changes[i].range];

		to->sum += r->changes[i].sum;
		to->bytes += r->changes[i].bytes;
		if (is_large(to))
			r->changes[large++] = r->changes[i];
	}
	pthread_mutex_unlock(&r->lock);
	r->changes_n = 0;
	if (large == 0 || !r->known || atomic_load(&r->unchecked) > 0)
		return;
	/* A split renumbers the ranges behind it. */
	qsort(r->changes, large, sizeof(*r->changes), last_first);
	for (size_t i = 0; i < large; i++)
		if (is_large(&r->list.v[r->changes[i].range]) &&
		    !split(v, r->changes[i].range))
			return;
}
