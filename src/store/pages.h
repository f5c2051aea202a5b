/* pages.h -- Checks parts of data.mdb, also while LMDB has it open.  Pages are
 * read with pread, so a damaged one is E_CORRUPT and never a crash. */
#ifndef QUORATE_STORE_PAGES_H
#define QUORATE_STORE_PAGES_H

#include "store/internal.h"

/* The order of the state's keys, as memcmp gives it. */
int pages_key_order(struct span a, struct span b);

/* Check all pages but those of the table of rows, and hash them and the size
 * of the file.  Every commit changes the result. */
enum code pages_fingerprint(
    const char *path, uint8_t out[SHA256_LEN], struct err *e) MUST_CHECK;

/* Check all pages of a state but the leaves and large values of its rows.  No
 * leaf is then on the free list, where LMDB would overwrite it after its range
 * was checked.  pages_check_range shows that of the values, given *taken as
 * env.taken.  The caller frees taken->bits, also after an error. */
enum code pages_check_outline(
    const char *path, struct page_set *taken, struct err *e) MUST_CHECK;

struct pages_range {
	struct span from, until; /* until is excluded; empty: to the end */
	enum code (*take)(
	    void *arg, struct span key, struct span row, struct err *e);
	void *arg;
};
/* Check the pages that lead to the range's rows and to the first row behind
 * them, as a read transaction sees them, and call take for each of its rows. */
enum code pages_check_range(const struct env *v, MDB_txn *txn,
    const struct pages_range *range, struct err *e) MUST_CHECK;

/* As pages_check, on the calling thread alone, while another may write.
 * E_UNAVAILABLE once *cancel is set. */
enum code pages_check_open(
    struct env *v, const atomic_bool *cancel, struct err *e) MUST_CHECK;

void pages_read_ahead(int fd);

#endif
