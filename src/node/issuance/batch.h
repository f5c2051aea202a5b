/* batch.h -- How many journaled records a merge proposes at once.
 *
 * Live requests wait behind a batch, so it should take at most twice as long as
 * a commit of its own would.  That is dozens of records between nearby nodes,
 * and hundreds over a WAN, where the round trip costs more than applying them.
 * The fastest batch so far stands for the time of a commit. */
#ifndef QUORATE_NODE_BATCH_H
#define QUORATE_NODE_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* With fewer, a commit's syncs and messages cost more than its records. */
#define MERGE_BATCH_MIN 24
/* Heartbeats queue behind a batch.  This many take half a second at 2 Mbit/s.
 */
#define MERGE_BATCH_MAX 256

/* Zeroes: a merge begins. */
struct batch {
	size_t extra; /* records beyond MERGE_BATCH_MIN */
	size_t records;
	size_t ended;    /* batches */
	bool near_limit; /* until then the size doubles */
	uint64_t began_us, fastest_us;
};

size_t batch_size(const struct batch *b);
/* Times are monotonic. */
void batch_begin(struct batch *b, size_t records, uint64_t now_us);
void batch_end(struct batch *b, uint64_t now_us);
/* In place of batch_end. */
void batch_fail(struct batch *b);

#endif
