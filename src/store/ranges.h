/* ranges.h -- A checksum for each range of the state's keys (ADR 17).
 *
 * The sums follow what is written, not what is on the disk, so they reveal a
 * row that was lost, changed or brought back.  Ranges that come from a summary
 * are unchecked, and each is checked before LMDB first reads or writes in it.
 *
 * Any thread may call ranges_need*, ranges_check_all and ranges_unchecked.  The
 * rest belongs to the thread that writes. */
#ifndef QUORATE_STORE_RANGES_H
#define QUORATE_STORE_RANGES_H

#include "store/internal.h"

#define RANGE_KEY_MAX 30
#define RANGE_BYTES (64U << 10) /* a range is split at twice this size */

/* The rows from this key up to the next range's.  The first key is empty. */
struct range {
	uint64_t sum;      /* of the rows' CRCs */
	uint64_t bytes;    /* of the rows, with LMDB's overhead */
	uint64_t split_at; /* bytes; 0: the usual size */
	uint8_t key[RANGE_KEY_MAX], key_len;
	bool unchecked;
};

struct range_list {
	struct range *v; /* to free() */
	size_t n, cap;
};

static inline struct span range_key(const struct range *r)
{
	return span_of(r->key, r->key_len);
}

bool range_list_add(struct range_list *l, const struct range *r) MUST_CHECK;
/* The range that holds a key. */
size_t range_list_find(const struct range_list *l, struct span key);
/* Range *at, joined with the next ones while it is small.  Advances *at. */
struct range range_list_join(const struct range_list *l, size_t *at);

/* Set v->ranges.  The sums are known from here on only if there is no row. */
enum code ranges_open(struct env *v, MDB_txn *txn, struct err *e) MUST_CHECK;
void ranges_free(struct ranges *r); /* NULL is fine */
/* Take the list, all of it unchecked.  Before any other thread reads. */
void ranges_adopt(const struct env *v, struct range_list *l);
/* Compute the sums from the committed rows, whose pages were checked. */
enum code ranges_build(const struct env *v, struct err *e) MUST_CHECK;
/* As of the last commit; NULL if the sums are not known. */
const struct range_list *ranges_known(const struct env *v);

/* Check the ranges of the keys from `from` up to and including `upto` (empty:
 * to the end), unless that was done.  E_CORRUPT also sets v->damaged, and is
 * the result for every key from then on. */
enum code ranges_need(const struct env *v, struct span from, struct span upto,
    struct err *e) MUST_CHECK;
enum code ranges_need_last(const struct env *v, struct err *e) MUST_CHECK;
/* E_UNAVAILABLE once *cancel is set. */
enum code ranges_check_all(
    const struct env *v, const atomic_bool *cancel, struct err *e) MUST_CHECK;
uint64_t ranges_unchecked(const struct env *v); /* bytes */

/* A row, as it lies on the disk, enters or leaves the open transaction. */
void ranges_add(const struct env *v, struct span key, struct span row);
void ranges_remove(const struct env *v, struct span key, struct span row);
/* How many such changes there are, and forget all but the first `keep`. */
size_t ranges_changes(const struct env *v);
void ranges_rollback(const struct env *v, size_t keep);
/* Append what the open transaction adds to each range, modulo 2^64.  Only a
 * commit or a complete rollback may follow. */
bool ranges_pending(const struct env *v, struct range_list *out) MUST_CHECK;
/* The transaction was committed. */
void ranges_commit(const struct env *v);

#endif
