/* summary.h -- Starts without reading all of state/ (ADR 17).
 *
 * The summary has a checksum for each range of the state's keys, and commits
 * record how they change it (deltas.h).  A start that finds a valid one checks
 * each range when it is first used.  Any other start checks everything.
 *
 * The store_check_ functions are for any thread, the others for the node loop.
 */
#ifndef QUORATE_STORE_SUMMARY_H
#define QUORATE_STORE_SUMMARY_H

#include <stdatomic.h>

#include "store/store.h"

/* Did store_open rely on a summary, and skip the pages of state/? */
bool store_summary_used(const struct store *s);
/* After a start that did not: compute the sums, before anything is written. */
enum code store_summary_build(struct store *s, struct err *e) MUST_CHECK;
/* The whole state has passed its check, at the start or in the background. */
void store_summary_checked(struct store *s);
/* After the last commit: make the next start check everything first. */
void store_summary_discard(struct store *s);
/* After the last commit of a clean stop.  E_CORRUPT if damage was found,
 * E_UNAVAILABLE if the sums are not known. */
enum code store_summary_write(struct store *s, struct err *e) MUST_CHECK;

uint64_t store_unchecked_bytes(const struct store *s); /* of rows */
uint64_t store_state_bytes(const struct store *s);     /* of its file */

/* Both return E_CORRUPT, or E_UNAVAILABLE once *cancel is set. */

/* Check the ranges that are still unchecked, in short transactions. */
enum code store_check_ranges(
    struct store *s, const atomic_bool *cancel, struct err *e) MUST_CHECK;
/* Check the pages as a whole, in one transaction: writes grow the file
 * meanwhile. */
enum code store_check_pages(
    struct store *s, const atomic_bool *cancel, struct err *e) MUST_CHECK;

#endif
