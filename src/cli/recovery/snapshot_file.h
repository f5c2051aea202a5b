/* snapshot_file.h -- what quorate snapshot save writes:
 * docs/reference/formats.md, "A snapshot file".  Each part has a number and its
 * length before it: a row of records its index; then STATE, what is no record;
 * 0 is the end, and the head that covers all. */
#ifndef QUORATE_CLI_SNAPSHOT_FILE_H
#define QUORATE_CLI_SNAPSHOT_FILE_H

#include <stdio.h>

#include "ca/ca.h"

#define SNAPSHOT_MAGIC "QSNAP002"
#define SNAPSHOT_FRAME_LEN 12
#define SNAPSHOT_STATE UINT64_MAX

struct snapshot_file {
	const char *path;
	FILE *f;
};
/* path is borrowed.  E_INVAL: it is no snapshot. */
enum code snapshot_file_open(
    struct snapshot_file *s, const char *path, struct err *e) MUST_CHECK;
/* Its two halves: the first reads nothing, and the second takes any stream. */
enum code snapshot_file_find(
    struct snapshot_file *s, const char *path, struct err *e) MUST_CHECK;
enum code snapshot_file_begin(struct snapshot_file *s, FILE *f,
    const char *path, struct err *e) MUST_CHECK;
void snapshot_file_close(struct snapshot_file *s);
/* The next part, in place of what is in it. */
enum code snapshot_file_part(struct snapshot_file *s, uint64_t *number,
    struct buf *part, struct err *e) MUST_CHECK;
/* What the last one says.  Nothing is verified. */
enum code snapshot_file_head(const struct snapshot_file *s,
    const struct buf *part, struct ca_signed_head *out,
    struct err *e) MUST_CHECK;

#endif
