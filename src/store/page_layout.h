/* page_layout.h -- The pages of LMDB 0.9 (MDB_DATA_VERSION 1), for pages.c.
 * They have the machine's byte order and its size of a pointer. */
#ifndef QUORATE_STORE_PAGE_LAYOUT_H
#define QUORATE_STORE_PAGE_LAYOUT_H

#include <stddef.h>
#include <stdint.h>

#define MAGIC 0xBEEFC0DEU
#define DATA_VERSION 1U
#define PAGE_HEAD 16 /* number, pad, flags, lower and upper or a count */
#define PAGE_MIN 512
#define PAGE_MAX 65536
#define NODE_HEAD 8U /* u16 each: low, high, flags, key size */
#define KEY_MAX 511
#define DEPTH_MAX 32
#define NO_PAGE SIZE_MAX /* the root of an empty table */

#define P_BRANCH 0x01
#define P_LEAF 0x02
#define P_OVERFLOW 0x04
#define P_META 0x08
#define N_BIG 0x01 /* the data is the number of an overflow page */
#define N_TABLE 0x02
#define T_INTEGER 0x08 /* keys are the machine's integers */

#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
#define LOW 0
#define HIGH 2
#else
#define LOW 2
#define HIGH 0
#endif

struct table { /* MDB_db, as it is on disk */
	uint32_t pad;
	uint16_t flags, depth;
	size_t branch_pages, leaf_pages, overflow_pages, entries, root;
};

struct meta { /* MDB_meta */
	uint32_t magic, version;
	void *address;
	size_t map_size;
	struct table free, main;
	size_t last_page, txn;
};

#endif
