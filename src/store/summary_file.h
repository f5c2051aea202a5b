/* summary_file.h -- The file DIR/state.summary.
 *
 *	magic, the fingerprint of state/data.mdb (pages.h)
 *	for each range: u8 length, key, u64 sum, u64 bytes
 *	u32 CRC-32C of all that
 *
 * Numbers are big endian.  Keys ascend, and the first is empty. */
#ifndef QUORATE_STORE_SUMMARY_FILE_H
#define QUORATE_STORE_SUMMARY_FILE_H

#include "store/ranges.h"

#define SUMMARY_MAX (256U << 20) /* bytes; enough for a state of 256 GiB */

/* Append the file to an empty buffer.  Small ranges are joined. */
void summary_encode(struct buf *out, const uint8_t fingerprint[SHA256_LEN],
    const struct range_list *l);
/* False, and an empty list, unless it is a whole summary. */
bool summary_decode(struct span file, uint8_t fingerprint[SHA256_LEN],
    struct range_list *out) MUST_CHECK;

/* At a start: delete the file durably.  The list is empty unless the summary
 * is to be used, and describes state/data.mdb as it is now. */
enum code summary_take(
    const struct store *s, struct range_list *out, struct err *e) MUST_CHECK;

#endif
