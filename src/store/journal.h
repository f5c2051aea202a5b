/* journal.h -- Durable queue of what a node did without a quorum: one
 * append-only file of checksummed records (docs/reference/formats/files.md).
 *
 * One thread writes.  journal_count, journal_get and journal_find may be called
 * from any thread, and see only records that are synced. */
#ifndef QUORATE_STORE_JOURNAL_H
#define QUORATE_STORE_JOURNAL_H

#include "base/buf.h"

#define JOURNAL_KEY_LEN 16
#define JOURNAL_RECORD_MAX (1U << 20) /* bytes */

struct journal;

/* Reads the file, which need not exist, and cuts off a batch that a crash left
 * incomplete.  Errors: E_IO, E_NOMEM. */
enum code journal_open(
    struct journal **out, const char *path, struct err *e) MUST_CHECK;
/* The same for reading only: the file stays as it is. */
enum code journal_open_copy(
    struct journal **out, const char *path, struct err *e) MUST_CHECK;
void journal_close(struct journal *j); /* NULL is fine */

/* Synced records were found to be unreadable.  The others are there, and no
 * more can be appended. */
bool journal_is_damaged(const struct journal *j);

/* Takes now the inode and the descriptors that the first record will need, as
 * the file PATH.spare.  It costs nothing once it has succeeded.  Errors: E_IO.
 */
enum code journal_prepare(struct journal *j, struct err *e) MUST_CHECK;

/* The record is durable after the next journal_sync.  key: random bytes by
 * which it is found.  Errors: E_INVAL for its size, E_CORRUPT, E_NOMEM. */
enum code journal_append(struct journal *j, const uint8_t key[JOURNAL_KEY_LEN],
    struct span record, struct err *e) MUST_CHECK;
/* Errors: E_IO, E_NOMEM; the records since the last sync are then dropped. */
enum code journal_sync(struct journal *j, struct err *e) MUST_CHECK;
/* Of the file, with what is not synced yet. */
uint64_t journal_bytes(const struct journal *j);

size_t journal_count(struct journal *j);
/* Appends the record at that position, from 0, to out.  key may be NULL.
 * Errors: E_NOTFOUND, E_IO, E_CORRUPT, E_NOMEM. */
enum code journal_get(struct journal *j, size_t at,
    uint8_t key[JOURNAL_KEY_LEN], struct buf *out, struct err *e) MUST_CHECK;
/* The position of the first record with that key; false: there is none. */
bool journal_find(
    struct journal *j, const uint8_t key[JOURNAL_KEY_LEN], size_t *at);

/* Deletes the file and all records.  Errors: E_IO. */
enum code journal_clear(struct journal *j, struct err *e) MUST_CHECK;

#endif
