/* old_dir.h -- A node directory of format 1 or 3, opened without a change to
 * any of its files.  What it returns borrows until old_dir_close. */
#ifndef QUORATE_CONVERT_OLD_DIR_H
#define QUORATE_CONVERT_OLD_DIR_H

#include <limits.h>

#include "convert/old_rows.h"

struct old_dir {
	const char *path;
	struct old_scalars scalars;
	uint8_t tree_root[SHA256_LEN];
	struct span trust_domain, root_cert, root_crl;
	uint64_t node_id;
	uint64_t unapplied; /* Raft entries that the state lacks */
	/* Private. */
	int lock_fd;
	struct untouched *state;
};

/* Opens it and checks every row, the state digest and the Merkle tree.  Close
 * it also after an error.  E_UNSUPPORTED: another format; E_CONFLICT: its node
 * runs; E_CORRUPT. */
enum code old_dir_open(
    struct old_dir *d, const char *path, struct err *e) MUST_CHECK;
void old_dir_close(struct old_dir *d);

/* The key is without its table, and the row without its checksum. */
typedef enum code old_row_fn(
    void *arg, struct span key, struct span row, struct err *e);
/* Calls fn for each row whose key begins with prefix, until it returns
 * E_NOTFOUND, which is no error. */
enum code old_dir_each(const struct old_dir *d, enum old_table t,
    struct span prefix, old_row_fn *fn, void *arg, struct err *e) MUST_CHECK;
/* *row is empty if there is none. */
enum code old_dir_get(const struct old_dir *d, enum old_table t,
    struct span key, struct span *row, struct err *e) MUST_CHECK;
/* E_CORRUPT, with what to do. */
enum code old_dir_damaged(const struct old_dir *d, struct err *e,
    const char *fmt, ...) PRINTF_LIKE(3, 4);

/* old_check.c: the rows add up to the digest, and the records to the tree,
 * whose root it sets. */
enum code old_check(struct old_dir *d, struct err *e) MUST_CHECK;

#endif
