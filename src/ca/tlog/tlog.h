/* tlog.h -- the Merkle log: RFC 9162 §2.1 hashing over the TREE table, which
 * has its tiles, so that roots and proofs cost O(log n) reads. */
#ifndef QUORATE_CA_TLOG_H
#define QUORATE_CA_TLOG_H

#include "ca/ca.h"

#define TLOG_PROOF_MAX 64

struct tlog_proof {
	uint8_t hash[TLOG_PROOF_MAX][SHA256_LEN];
	size_t n;
};

/* Root of the first `size` leaves (at most what is there). */
enum code tlog_root(const struct ca *ca, uint64_t size, uint8_t out[SHA256_LEN],
    struct err *e) MUST_CHECK;
/* RFC 9162 §2.1.3.1: leaf at `leaf` (0-based) in the tree of `size`. */
enum code tlog_inclusion(const struct ca *ca, uint64_t leaf, uint64_t size,
    struct tlog_proof *out, struct err *e) MUST_CHECK;
/* RFC 9162 §2.1.4.1: from the tree of `first` to that of `second`. */
enum code tlog_consistency(const struct ca *ca, uint64_t first, uint64_t second,
    struct tlog_proof *out, struct err *e) MUST_CHECK;

/* The hashes of a leaf and of an inner node, §2.1.1. */
void tlog_leaf(uint8_t out[SHA256_LEN], struct span leaf);
void tlog_node(uint8_t out[SHA256_LEN], const uint8_t left[SHA256_LEN],
    const uint8_t right[SHA256_LEN]);
/* The root to which an inclusion proof leads.  False: it is none for that leaf
 * and size. */
bool tlog_path_root(const uint8_t leaf_hash[SHA256_LEN], uint64_t leaf,
    uint64_t size, const struct tlog_proof *p, uint8_t r[SHA256_LEN]);

/* Pure verifiers, §2.1.3.2 and §2.1.4.2. */
bool tlog_verify_inclusion(const uint8_t leaf_hash[SHA256_LEN], uint64_t leaf,
    uint64_t size, const struct tlog_proof *p, const uint8_t root[SHA256_LEN]);
bool tlog_verify_consistency(uint64_t first, uint64_t second,
    const uint8_t root1[SHA256_LEN], const uint8_t root2[SHA256_LEN],
    const struct tlog_proof *p);

/* ---- tiles.c: the log as C2SP's tlog-tiles serves it ---- */

#define TILE_WIDTH 256
struct tile {
	bool entries; /* the leaves; else hashes, of that level */
	unsigned level;
	uint64_t n;
	unsigned width; /* so many of the 256 */
};
/* "0/x001/234", "entries/000.p/7".  False: it is no name of a tile. */
bool tile_read(const char *name, struct tile *out) MUST_CHECK;
/* Its bytes.  E_NOTFOUND: a tree of that size does not have it. */
enum code tile_get(const struct ca *ca, uint64_t size, const struct tile *t,
    struct buf *out, struct err *e) MUST_CHECK;

/* ---- export.c: the log as a file has it ---- */

/* Its records from the first on, as somebody reads them who has no state: each
 * is hashed, and so the root is known. */
struct tlog_reader {
	uint64_t leaves, index;       /* so many, up to that one */
	uint8_t tops[64][SHA256_LEN]; /* of complete subtrees, largest first */
	size_t tops_n;
	uint64_t last_run; /* the last index of which only the leaf came */
	uint64_t acts, long_lived; /* records that are never pruned */
	/* What the last row is; borrows from it. */
	struct {
		struct ca_record record;
		struct span serial, identity; /* of a certificate; or empty */
		struct span holders;          /* for holders_read */
		struct span descent;          /* from level 10 */
		uint64_t revoked;             /* by an act, as ca_act_next */
		bool trust, act;              /* operators ordered it */
		uint64_t pruned;              /* only so many leaves are left */
	} last;
	/* Heads that are looked for: the root when there were so many leaves.
	 */
	struct tlog_past {
		uint64_t leaves;
		uint8_t root[SHA256_LEN];
	} * past;
	size_t past_n;
};
/* The next record's row.  E_CORRUPT: one before it is missing. */
enum code tlog_read(struct tlog_reader *t, uint64_t index, struct span row,
    struct err *e) MUST_CHECK;
void tlog_read_root(const struct tlog_reader *t, uint8_t out[SHA256_LEN]);
/* The row of the first record after that index; borrows until the next write.
 * E_NOTFOUND past the last. */
enum code ca_row_next(const struct ca *ca, uint64_t after, uint64_t *index,
    struct span *row, struct err *e) MUST_CHECK;
/* The same, read. */
struct ca_logged {
	struct span row;
	/* Where records were pruned: the first leaf and the last index of so
	 * many. */
	struct ca_record record;
	uint64_t pruned;
	uint64_t revoked; /* living certificates, by it */
};
enum code ca_logged_next(const struct ca *ca, uint64_t after,
    struct ca_logged *out, struct err *e) MUST_CHECK;
/* All that is no record, and does not follow from them: rows of the SMALL
 * tables.  With the records up to the same index it is a state
 * (ca_restore_row, ca_restore_check). */
enum code ca_state_write(
    const struct ca *ca, struct buf *out, struct err *e) MUST_CHECK;
/* fn for each; E_CORRUPT: they are none. */
enum code ca_state_read(
    struct span in, ca_row_fn *fn, void *arg, struct err *e) MUST_CHECK;
/* Are they the state at that head, and was its log read, with every record that
 * is not pruned?  E_CORRUPT. */
enum code ca_state_check(struct span rows, const struct tlog_reader *log,
    const struct ca_head *h, uint64_t genesis_ms, struct ca_crypto crypto,
    struct err *e) MUST_CHECK;

/* proof.c: a record's row, and the way from its leaf to a head. */
struct ca_proof {
	struct span row; /* as its leaf covers it */
	struct tlog_proof path;
	struct ca_signed_head head;
	struct span
	    cosignatures; /* of witnesses, as a note's lines; or empty */
};
/* p->head is given; p->row borrows until the next write.  E_NOTFOUND: there is
 * no record of that index. */
enum code ca_proof_make(const struct ca *ca, uint64_t index, struct ca_proof *p,
    struct err *e) MUST_CHECK;
/* *out, which borrows from p->row, is under the head, or E_CORRUPT, E_DENIED.
 * Who signed that is pki_head_check's to say. */
enum code ca_proof_check(const struct ca_proof *p, uint64_t index,
    struct ca_record *out, struct err *e) MUST_CHECK;

#endif
