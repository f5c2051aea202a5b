/* search_block.h -- A summary of the certificates in a block of log indexes,
 * by which a search skips the block (ADR 82).  It is a Bloom filter: it may
 * admit a search that nothing matches, but never excludes one that something
 * does.  Records do not change, so a summary stays true. */
#ifndef QUORATE_CA_SEARCH_BLOCK_H
#define QUORATE_CA_SEARCH_BLOCK_H

#include "ca/query/search.h"

/* Block n has the log indexes from n * SEARCH_BLOCK_LEN on. */
#define SEARCH_BLOCK_LEN 256

/* All zeroes has no certificate. */
struct search_block {
	uint64_t salt; /* so that two values do not collide in every block */
	uint64_t expires_first_s, expires_last_s;
	/* Apart, so that many different names do not hide a rare value. */
	uint8_t values[1024], pieces[2048];
};

void search_block_add(struct search_block *b, const struct ca_issue *i);
/* False only if search_matches is false for every certificate in it. */
bool search_block_may_match(
    const struct search_block *b, const struct search *q);

/* The blocks that are complete and not pruned: [*first, *end). */
void search_blocks_range(const struct ca *ca, uint64_t *first, uint64_t *end);
/* Summarizes one of those. */
enum code search_block_read(struct search_block *out, const struct ca *ca,
    uint64_t number, struct err *e) MUST_CHECK;

#endif
