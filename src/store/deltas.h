/* deltas.h -- Keeps the summary valid from commit to commit (ADR 17).
 *
 * Each commit of state/ stores what it adds to the sums of the ranges, in named
 * rows of the same transaction.  They need no sync of their own, and no crash
 * separates them from the rows that they describe.
 *
 * It also stores a stamp: its transaction ID, the totals of all ranges, and a
 * CRC of META_APPLIED and META_VOTED.  A start computes the stamp again.  That
 * reveals a lost delta, a stale page of named rows, another state's summary,
 * and a commit by a program that records no deltas.
 *
 * For the node loop. */
#ifndef QUORATE_STORE_DELTAS_H
#define QUORATE_STORE_DELTAS_H

#include "store/ranges.h"

#define STAMP_LEN 28

/* Record from the last commit on, whose sums are l, and give its stamp. */
enum code deltas_begin(struct store *s, const struct range_list *l,
    uint8_t stamp[STAMP_LEN], struct err *e) MUST_CHECK;
/* The last write of s->txn before its commit. */
enum code deltas_put(struct store *s, struct err *e) MUST_CHECK;
/* Is it time for a new summary? */
bool deltas_are_many(const struct store *s);
/* Bring l, which was saved with that stamp, up to the last commit.  False if
 * the result does not describe this state. */
bool deltas_replay(const struct env *v, const uint8_t stamp[STAMP_LEN],
    struct range_list *l) MUST_CHECK;

#endif
