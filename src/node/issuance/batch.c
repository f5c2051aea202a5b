/* batch.c -- See batch.h. */
#include "node/issuance/batch.h"

#define DELAY_MAX_US 150000 /* that a batch may add to a commit */
/* The first commits after an outage may be slow, and only a small batch can
 * show that they have become faster. */
#define SMALL_EVERY 16

size_t batch_size(const struct batch *b)
{
	return MERGE_BATCH_MIN + (b->ended % SMALL_EVERY == 0 ? 0 : b->extra);
}

void batch_begin(struct batch *b, size_t records, uint64_t now_us)
{
	b->records = records;
	b->began_us = now_us;
}

void batch_end(struct batch *b, uint64_t now_us)
{
	uint64_t took_us = now_us - b->began_us, delay_us, allowed_us;
	size_t size = MERGE_BATCH_MIN + b->extra;

	if (b->ended++ == 0 || took_us < b->fastest_us)
		b->fastest_us = took_us;
	delay_us = took_us - b->fastest_us;
	allowed_us =
	    b->fastest_us < DELAY_MAX_US ? b->fastest_us : DELAY_MAX_US;
	b->near_limit |= delay_us > allowed_us / 2;
	if (delay_us > allowed_us)
		size -= size / 4;
	else if (b->records == size) /* a shorter one says nothing of more */
		size += b->near_limit ? size / 8 : size;
	size = size < MERGE_BATCH_MIN   ? MERGE_BATCH_MIN
	       : size > MERGE_BATCH_MAX ? MERGE_BATCH_MAX
					: size;
	b->extra = size - MERGE_BATCH_MIN;
}

void batch_fail(struct batch *b)
{
	*b = (struct batch){.near_limit = true};
}
