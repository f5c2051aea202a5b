/* old_check.c -- Checks that an old state is whole.  A row's checksum shows
 * that it is undamaged; only the state digest and the Merkle tree show that no
 * row, such as a block, is missing. */
#include <string.h>

#include "base/stream.h"
#include "convert/old_dir.h"

#define LANES_LEN 2048 /* bytes of format 3's digest */
#define LEVELS 64

struct check {
	const struct old_dir *d;
	enum old_table table;
	uint8_t sum[LANES_LEN]; /* format 1 uses SHA256_LEN bytes */
	uint64_t leaves;
	uint8_t tops[LEVELS + 1][SHA256_LEN]; /* complete subtrees */
	size_t tops_n;
};

/* ---- The state digest ---- */

static bool counts(const struct check *c, struct span key)
{
	switch (c->table) {
	case OLD_META:
		return !span_eq_str(key, "scalars") &&
		       !span_eq_str(key, "digest");
	case OLD_RECORD: return c->d->scalars.format == 1;
	default: return true;
	}
}

/* Format 1: a sum of hashes modulo 2^256, big-endian. */
static void add_number(uint8_t *sum, const uint8_t hash[SHA256_LEN])
{
	unsigned carry = 0;

	for (size_t i = SHA256_LEN; i-- > 0; carry >>= 8) {
		carry += (unsigned)sum[i] + hash[i];
		sum[i] = (uint8_t)carry;
	}
}

/* Format 3: LtHash, with lanes of 16 bits, little-endian. */
static void add_lanes(uint8_t *sum, const uint8_t hash[SHA256_LEN])
{
	uint8_t row[LANES_LEN];

	stream_bytes(row, sizeof(row), hash);
	for (size_t i = 0; i < LANES_LEN; i += 2) {
		unsigned low = (unsigned)sum[i] + row[i];

		sum[i] = (uint8_t)low;
		sum[i + 1] = (uint8_t)(sum[i + 1] + row[i + 1] + (low >> 8));
	}
}

static void add_to_digest(struct check *c, struct span key, struct span row)
{
	uint8_t head[5] = {(uint8_t)c->table}, hash[SHA256_LEN];
	struct sha256 h;

	put_u32be(head + 1, (uint32_t)key.len);
	sha256_init(&h);
	sha256_add(&h, head, sizeof(head));
	sha256_add(&h, key.p, key.len);
	sha256_add(&h, row.p, row.len);
	sha256_end(&h, hash);
	(c->d->scalars.format == 1 ? add_number : add_lanes)(c->sum, hash);
}

static enum code check_digest(const struct check *c, struct err *e)
{
	bool first = c->d->scalars.format == 1;
	struct span want = c->d->scalars.digest;
	enum code rc =
	    first ? E_OK
		  : old_dir_get(c->d, OLD_META, span_str("digest"), &want, e);

	if (rc == E_OK &&
	    !span_eq(want, span_of(c->sum, first ? SHA256_LEN : LANES_LEN)))
		return old_dir_damaged(
		    c->d, e, "its rows do not add up to its state digest");
	return rc;
}

/* ---- The Merkle tree (RFC 9162 §2.1) ---- */

static void hash_node(uint8_t *out, const uint8_t *left, const uint8_t *right)
{
	uint8_t in[1 + 2 * SHA256_LEN] = {1};

	memcpy(in + 1, left, SHA256_LEN);
	memcpy(in + 1 + SHA256_LEN, right, SHA256_LEN);
	sha256_of(out, span_of(in, sizeof(in)));
}

static enum code add_leaf(
    struct check *c, struct span key, struct span row, struct err *e)
{
	unsigned format = c->d->scalars.format;
	uint8_t leaf[2 + 8 + SHA256_LEN + 1 + SHA256_LEN] = {
	    0, (uint8_t)format};
	uint8_t *last = leaf + sizeof(leaf) - SHA256_LEN;
	struct old_record r;

	if (key.len != 8 || !old_record_read(row, format, &r) ||
	    r.leaf != c->leaves)
		return old_dir_damaged(c->d, e,
		    "record %llu of its log is missing or malformed",
		    (unsigned long long)c->leaves + 1);
	memcpy(leaf + 2, key.p, 8);
	sha256_of(leaf + 10, r.raw);
	last[-1] = r.outcome;
	if (format == 1)
		memcpy(last, r.effect.p, SHA256_LEN);
	else
		sha256_of(last, span_of(row.p, row.len - r.raw.len));
	sha256_of(c->tops[c->tops_n++], span_of(leaf, sizeof(leaf)));
	for (uint64_t n = ++c->leaves; n % 2 == 0; n /= 2, c->tops_n--)
		hash_node(c->tops[c->tops_n - 2], c->tops[c->tops_n - 2],
		    c->tops[c->tops_n - 1]);
	return E_OK;
}

/* The table TREE has each complete subtree, by level and position. */
static enum code check_tree(
    const struct check *c, uint8_t root[SHA256_LEN], struct err *e)
{
	size_t top = c->tops_n;

	if (c->leaves == 0 || c->leaves != c->d->scalars.tree_size)
		return old_dir_damaged(c->d, e,
		    "its log has %llu of %llu records",
		    (unsigned long long)c->leaves,
		    (unsigned long long)c->d->scalars.tree_size);
	for (unsigned level = 0; top > 0; level++) {
		uint8_t key[9] = {(uint8_t)level};
		struct span stored;
		enum code rc;

		if ((c->leaves >> level) % 2 == 0)
			continue;
		put_u64be(key + 1, (c->leaves >> level) - 1);
		rc = old_dir_get(
		    c->d, OLD_TREE, span_of(key, sizeof(key)), &stored, e);
		if (rc != E_OK)
			return rc;
		if (!span_eq(stored, span_of(c->tops[--top], SHA256_LEN)))
			return old_dir_damaged(c->d, e,
			    "its records do not match its Merkle tree");
		if (top == c->tops_n - 1)
			memcpy(root, c->tops[top], SHA256_LEN);
		else
			hash_node(root, c->tops[top], root);
	}
	return E_OK;
}

/* ---- Both ---- */

static enum code take_row(
    void *arg, struct span key, struct span row, struct err *e)
{
	struct check *c = arg;

	if (counts(c, key))
		add_to_digest(c, key, row);
	return c->table == OLD_RECORD ? add_leaf(c, key, row, e) : E_OK;
}

static bool is_outside_digest(enum old_table t)
{
	return t == OLD_SERIAL || t == OLD_IDENTITY || t == OLD_TREE ||
	       t == OLD_CRL_BYTES || t == OLD_CHILD || t == OLD_POD ||
	       t == OLD_LISTED || t == OLD_ACT;
}

enum code old_check(struct old_dir *d, struct err *e)
{
	struct check c = {.d = d};
	enum code rc = E_OK;

	for (unsigned t = OLD_META; rc == E_OK && t <= OLD_REVOKING; t++) {
		c.table = (enum old_table)t;
		if (!is_outside_digest(c.table))
			rc = old_dir_each(
			    d, c.table, SPAN_EMPTY, take_row, &c, e);
	}
	if (rc == E_OK)
		rc = check_tree(&c, d->tree_root, e);
	return rc == E_OK ? check_digest(&c, e) : rc;
}
