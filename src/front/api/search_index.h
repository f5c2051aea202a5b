/* search_index.h -- The summaries of the newest blocks of the log, in memory
 * (ADR 82).  One thread adds to it, and any thread searches. */
#ifndef QUORATE_FRONT_SEARCH_INDEX_H
#define QUORATE_FRONT_SEARCH_INDEX_H

#include "ca/query/search_block.h"

/* Two million log indexes, in 24 MiB. */
#define SEARCH_INDEX_BLOCKS 8192

struct search_index;

struct search_index *search_index_new(void);    /* NULL: out of memory */
void search_index_free(struct search_index *x); /* NULL is fine */

/* Summarizes the newest block that has no summary.  E_NOTFOUND, without a text:
 * all have one. */
enum code search_index_add(
    struct search_index *x, const struct ca *ca, struct err *e) MUST_CHECK;

/* As search_run, with the summaries.  x may be NULL. */
enum code search_index_run(
    struct search_index *x, struct search_walk *w, struct err *e) MUST_CHECK;

#endif
