/* summary_file.h -- The file DIR/state.summary.
 *
 *	magic, the fingerprint of state/data.mdb (pages.h)
 *	for each range: u8 length, key, u64 sum, u64 bytes
 *	u32 CRC-32C of all that
 *
 * Numbers are big endian.  Keys ascend, and the first is empty.  While the node
 * runs, a stamp (deltas.h) and the u32 store.unchecked_starts take the place of
 * the fingerprint. */
#ifndef QUORATE_STORE_SUMMARY_FILE_H
#define QUORATE_STORE_SUMMARY_FILE_H

#include "store/ranges.h"

#define SUMMARY_MAX (256U << 20) /* bytes; enough for a state of 256 GiB */
#define DELTAS_PER_ROW 80        /* so that a row needs no run of free pages */

/* Append the file to an empty buffer.  Small ranges are joined. */
void summary_encode(struct buf *out, const uint8_t fingerprint[SHA256_LEN],
    const struct range_list *l);
/* False, and an empty list, unless it is a whole summary. */
bool summary_decode(struct span file, uint8_t fingerprint[SHA256_LEN],
    struct range_list *out) MUST_CHECK;

/* A row of deltas is a sequence of ranges, in any order. */
void summary_encode_range(struct buf *out, const struct range *r);
/* Add each delta to the range that holds its key.  False if the row is
 * malformed; the sums are then useless. */
bool summary_add_deltas(struct range_list *l, struct span row) MUST_CHECK;

#endif
