/* batch.c -- See batch.h. */
#include "node/issuance/batch.h"

size_t batch_size(const struct batch *b)
{
	return MERGE_BATCH_MIN + b->extra;
}

void batch_begin(struct batch *b, size_t records, uint64_t now_us)
{
	b->records = records;
	b->began_us = now_us;
}

void batch_end(struct batch *b, uint64_t now_us)
{
	uint64_t took_us = now_us - b->began_us;
	size_t size = batch_size(b);

	if (b->fastest_us == 0 || took_us < b->fastest_us)
		b->fastest_us = took_us;
	if (took_us > b->fastest_us + b->fastest_us / 2)
		size -= size / 4;
	else if (b->records == size) /* a shorter one says nothing of more */
		size += size / 8;
	size = size < MERGE_BATCH_MIN   ? MERGE_BATCH_MIN
	       : size > MERGE_BATCH_MAX ? MERGE_BATCH_MAX
					: size;
	b->extra = size - MERGE_BATCH_MIN;
}
