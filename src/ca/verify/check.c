/* check.c -- is a state whole?  Rows may be sound one by one and yet be those
 * of another time: what a disk did not write, or wrote elsewhere.
 *
 * Every row is read once, in parts that need nothing of each other: ranges of
 * records, the SMALL tables, and each DERIVED one.  What parts find is joined
 * at the end: sums are sums in any order, and the Merkle tree of a range of
 * leaves is a few complete subtrees, which join those of the ranges beside. */
#include <stdlib.h>
#include <string.h>

#include "base/siphash.h"
#include "ca/apply/logout.h"
#include "ca/apply/shared.h"
#include "ca/internal.h"
#include "ca/model/blocks.h"
#include "ca/tlog/tlog.h"

#define RANGES 32 /* of records */
#define SUBTREES 128

/* Rows of DERIVED tables, added up.  Against chance, not against an enemy: who
 * can write to this disk can write the sums as well. */
struct sum {
	uint64_t high, low, rows;
};

struct subtree { /* over leaves at << level and on */
	unsigned level;
	uint64_t at;
	uint8_t hash[SHA256_LEN];
};

struct part {
	enum ca_table table; /* RECORD, or DERIVED; META: all SMALL ones */
	uint64_t from, until;
	struct digest digest;   /* META: of the rows that count */
	struct sum made, found; /* DERIVED rows */
	/* of records */
	bool any, took; /* there is one; one took effect */
	uint64_t first_leaf, leaves, last_index, last_ms, took_ms;
	uint64_t last_run; /* of leaves whose records were pruned */
	struct subtree trees[SUBTREES]; /* from left to right */
	size_t trees_n;
};

struct ca_check {
	uint64_t applied;
	bool empty; /* no scalars: then there must be no row */
	struct part *parts;
	size_t parts_n;
};

static bool is_derived(enum ca_table t)
{
	return table_class(t) == CA_TABLE_DERIVED;
}

/* ---- Sums ---- */

static enum code sum_row(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct sum *s = arg;
	uint8_t h[SIPHASH_LEN] = {(uint8_t)t};
	uint64_t low;

	(void)e;
	siphash(h, h, key);
	siphash(h, h, val);
	low = get_u64be(h + 8);
	s->low += low;
	s->high += get_u64be(h) + (s->low < low);
	s->rows++;
	return E_OK;
}

static void sum_join(struct sum *s, const struct sum *other)
{
	s->low += other->low;
	s->high += other->high + (s->low < other->low);
	s->rows += other->rows;
}

static bool sum_same(const struct sum *a, const struct sum *b)
{
	return a->low == b->low && a->high == b->high && a->rows == b->rows;
}

/* ---- The tree ---- */

static enum code not_leaf(uint64_t index, uint64_t leaf, struct err *e)
{
	return err_set(e, E_CORRUPT, "record %llu is not leaf %llu",
	    (unsigned long long)index, (unsigned long long)leaf);
}

/* Hash by hash: a range of records may begin or end within a strip. */
static enum code sum_hash(struct sum *s, unsigned level, uint64_t i,
    const uint8_t hash[SHA256_LEN], struct err *e)
{
	uint8_t key[TREE_KEY_LEN];

	return sum_row(s, CA_T_TREE, tlog_key(key, level, i),
	    span_of(hash, SHA256_LEN), e);
}

static enum code sum_strip(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	size_t n = val.len / SHA256_LEN;
	enum code rc = E_OK;

	(void)t;
	if (key.len != TREE_KEY_LEN || val.len % SHA256_LEN != 0 ||
	    n > TLOG_STRIP)
		return err_set(e, E_CORRUPT, "a row of the tree");
	for (size_t i = 0; i < n && rc == E_OK; i++)
		rc = sum_hash(arg, key.p[0],
		    get_u64be(key.p + 1) * TLOG_STRIP + i,
		    val.p + i * SHA256_LEN, e);
	return rc;
}

static enum code add_subtree(
    struct part *p, const struct subtree *t, struct err *e)
{
	if (p->trees_n == SUBTREES)
		return err_set(e, E_INTERNAL, "a tree of too many subtrees");
	p->trees[p->trees_n++] = *t;
	while (p->trees_n > 1) {
		struct subtree *right = &p->trees[p->trees_n - 1];
		struct subtree *left = right - 1;
		enum code rc = E_OK;

		if (left->level != right->level || left->at % 2 != 0 ||
		    left->at + 1 != right->at)
			break;
		tlog_node(left->hash, left->hash, right->hash);
		left->level++;
		left->at /= 2;
		p->trees_n--;
		if (left->level % TLOG_TILE_HEIGHT == 0)
			rc = sum_hash(&p->made, left->level / TLOG_TILE_HEIGHT,
			    left->at, left->hash, e);
		if (rc != E_OK)
			return rc;
	}
	return E_OK;
}

static enum code add_leaves(
    struct part *p, const struct leaves *l, struct err *e)
{
	enum code rc = E_OK;

	if (!p->any)
		p->first_leaf = l->first;
	p->any = true;
	if (l->first != p->first_leaf + p->leaves)
		return not_leaf(l->first_index, p->first_leaf + p->leaves, e);
	for (size_t i = 0; rc == E_OK && i < l->n; i++, p->leaves++) {
		struct subtree t = {.at = l->first + i};

		tlog_leaf(t.hash, leaf_at(l, i));
		rc = sum_hash(&p->made, 0, t.at, t.hash, e);
		if (rc == E_OK)
			rc = add_subtree(p, &t, e);
	}
	return rc;
}

/* ---- Records ---- */

static enum code take_record(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct part *p = arg;
	struct record_row row = {0};
	struct leaves l;
	enum code rc;

	(void)t;
	if (key.len != 8)
		return err_set(e, E_CORRUPT, "a record's key is not an index");
	if (get_u64be(key.p) >= p->until)
		return E_NOTFOUND;
	rc = leaves_read(val, get_u64be(key.p), &row, &l, e);
	if (rc == E_OK)
		rc = add_leaves(p, &l, e);
	if (rc != E_OK)
		return rc;
	p->last_index = get_u64be(key.p);
	if (l.pruned) {
		p->last_run = p->last_index;
		return E_OK;
	}
	p->last_ms = row.record.time_ms;
	/* The first entry that took effect is Genesis. */
	if (!p->took && row.record.outcome == CA_OK) {
		p->took = true;
		p->took_ms = row.record.time_ms;
	}
	return derived_rows(&row, sum_row, &p->made, e);
}

/* ---- Rows that would end the process when apply reads them ---- */

/* A peer that sends a snapshot may have made them up: whoever took one in would
 * end when an entry comes to it, and again at each start. */
static const struct {
	enum ca_table table;
	size_t key_len;
} keys[] = {
    {CA_T_TOKEN, SHA256_LEN},
    {CA_T_NONCE, NONCE_KEY_LEN},
    {CA_T_QUOTA, QUOTA_KEY_LEN},
    {CA_T_REVOKED, REVOKED_KEY_LEN},
    {CA_T_REVOKING, REVOKING_KEY_LEN},
    {CA_T_BLOCK, CA_BLOCK_KEY_LEN},
    {CA_T_CRL, CA_KEY_ID_LEN},
    {CA_T_ACME_ACCOUNT, CA_ACME_ID_LEN},
    {CA_T_ACME_KEY, SHA256_LEN},
    {CA_T_ACME_ORDER, CA_ACME_ID_LEN},
    {CA_T_RESPONDER, RESPONDER_KEY_LEN},
    {CA_T_LOGOUT, CA_LOGOUT_KEY_LEN},
    {CA_T_SHARE, SHARE_KEY_LEN},
    {CA_T_LATE, LATE_KEY_LEN},
    {CA_T_IMPORT_DUE, SHA256_LEN},
    {CA_T_UPSTREAM_CRL, SHA256_LEN},
    {CA_T_FLAGGED, 8},
    {CA_T_POLLED, SHA256_LEN},
};

static enum code read_block(struct span val, struct err *e)
{
	struct ca_block row;
	struct blocks all;
	enum code rc = row_read(val, row_block, &row, e);

	return rc != E_OK || blocks_read(&all, &row)
		   ? rc
		   : err_set(e, E_CORRUPT, "a block's row");
}

static enum code read_crl(struct span key, struct span val, struct err *e)
{
	struct ca_crl c;
	enum code rc = row_read(val, row_crl, &c, e);

	if (rc == E_OK && (!span_eq(key, span_of(c.issuer, CA_KEY_ID_LEN)) ||
			      c.signature.len > CA_ANY_SIG_MAX))
		rc = err_set(e, E_CORRUPT, "a CRL row of another issuer");
	return rc;
}

static enum code read_upstream_crl(
    struct span key, struct span val, struct err *e)
{
	struct ca_upstream_crl c;
	enum code rc = row_read(val, row_upstream_crl, &c, e);

	if (rc == E_OK && (!span_eq(key, span_of(c.id, SHA256_LEN)) ||
			      c.der.len == 0 || c.der.len > CA_UPSTREAM_CRL_MAX))
		rc = err_set(e, E_CORRUPT, "a corporate CRL's row is malformed");
	return rc;
}

static enum code read_flagged(struct span key, struct span val, struct err *e)
{
	struct ca_flagged f;
	enum code rc = row_read(val, row_flagged, &f, e);

	if (rc == E_OK && f.index != get_u64be(key.p))
		rc =
		    err_set(e, E_CORRUPT, "a flagged action has another index");
	return rc;
}

static enum code read_row(
    enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct ca_join_token token;
	struct revoked_row revoked;
	struct ca_acme_account account;
	struct ca_acme_order order;
	struct ca_responder responder;
	struct ca_share share;
	struct ca_polled polled;
	struct late_row late;

	switch (t) {
	case CA_T_LATE: return row_read(val, row_late, &late, e);
	case CA_T_TOKEN: return row_read(val, row_token, &token, e);
	case CA_T_QUOTA:
		return val.len == 8 ? E_OK
				    : err_set(e, E_CORRUPT, "a quota row");
	case CA_T_REVOKED: return row_read(val, row_revoked, &revoked, e);
	case CA_T_REVOKING:
		return val.len == REVOKING_VAL_LEN && key.p[0] < 2 &&
			       key.p[1] < 2
			   ? E_OK
			   : err_set(e, E_CORRUPT, "a revocation's row");
	case CA_T_ACME_ACCOUNT:
		return row_read(val, row_acme_account, &account, e);
	case CA_T_ACME_ORDER: return row_read(val, row_acme_order, &order, e);
	case CA_T_RESPONDER: return row_read(val, row_responder, &responder, e);
	case CA_T_SHARE: return row_read(val, row_share, &share, e);
	case CA_T_POLLED: return row_read(val, row_polled, &polled, e);
	case CA_T_BLOCK: return read_block(val, e);
	case CA_T_CRL: return read_crl(key, val, e);
	case CA_T_UPSTREAM_CRL: return read_upstream_crl(key, val, e);
	case CA_T_FLAGGED: return read_flagged(key, val, e);
	default: return E_OK;
	}
}

/* arg: the length that the table's keys have. */
static enum code check_row(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	return key.len == *(const size_t *)arg
		   ? read_row(t, key, val, e)
		   : err_set(e, E_CORRUPT, "a key of table %d", (int)t);
}

enum code rows_check(struct ca_db db, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]) && rc == E_OK;
	     i++) {
		size_t len = keys[i].key_len;

		rc =
		    each_row(db, keys[i].table, SPAN_EMPTY, check_row, &len, e);
	}
	return rc;
}

/* ---- Parts ---- */

static enum code check_empty(struct ca_db db, struct err *e)
{
	struct span key, val;

	for (size_t i = 0; i < all_tables_n; i++) {
		enum code rc = db.ops->seek(
		    db.ctx, all_tables[i], SPAN_EMPTY, false, &key, &val, e);

		if (rc == E_OK)
			return err_set(
			    e, E_CORRUPT, "the state has rows, and no scalars");
		if (rc != E_NOTFOUND)
			return rc;
	}
	return E_OK;
}

/* The largest first: the last one keeps others waiting. */
static void divide(struct ca_check *c)
{
	uint64_t step = c->applied / RANGES + 1;
	struct part *p = c->parts;

	for (size_t i = 0; i < all_tables_n; i++)
		if (is_derived(all_tables[i]))
			(p++)->table = all_tables[i];
	for (uint64_t i = 0; i < RANGES; i++, p++) {
		p->table = CA_T_RECORD;
		p->from = i * step;
		p->until = i == RANGES - 1 ? UINT64_MAX : p->from + step;
	}
	p->table = CA_T_META;
	c->parts_n = (size_t)(p + 1 - c->parts);
}

enum code ca_check_begin(struct ca_check **out, struct ca_db db, struct err *e)
{
	struct ca_check *c = calloc(1, sizeof(*c));
	struct ca_meta meta;
	struct span val;
	enum code rc;

	*out = NULL;
	if (c == NULL) {
		err_nomem(e);
		return E_NOMEM;
	}
	rc = db.ops->get(db.ctx, CA_T_META, span_str(META_SCALARS), &val, e);
	c->empty = rc == E_NOTFOUND;
	if (c->empty) {
		rc = check_empty(db, e);
	} else if (rc == E_OK && (rc = row_meta_read(val, &meta, e)) == E_OK) {
		c->applied = meta.applied;
		c->parts = calloc(all_tables_n + RANGES + 1, sizeof(*c->parts));
		if (c->parts == NULL)
			rc = err_nomem(e);
		else
			divide(c);
	}
	if (rc == E_OK)
		*out = c;
	else
		ca_check_free(c);
	return rc;
}

void ca_check_free(struct ca_check *c)
{
	if (c == NULL)
		return;
	free(c->parts);
	free(c);
}

size_t ca_check_parts(const struct ca_check *c)
{
	return c->parts_n;
}

enum code ca_check_part(
    struct ca_check *c, size_t i, struct ca_db db, struct err *e)
{
	struct part *p = &c->parts[i];
	uint8_t from[8];

	if (p->table == CA_T_RECORD)
		return each_row(
		    db, p->table, number_key(from, p->from), take_record, p, e);
	return p->table == CA_T_META
		   ? digest_rows(db, &p->digest, e)
		   : each_row(db, p->table, SPAN_EMPTY,
			 p->table == CA_T_TREE ? sum_strip : sum_row, &p->found,
			 e);
}

/* ---- The whole ---- */

static enum code join(struct part *all, const struct part *p, struct err *e)
{
	enum code rc = E_OK;

	if (p->table == CA_T_META)
		all->digest = p->digest;
	sum_join(&all->made, &p->made);
	sum_join(&all->found, &p->found);
	if (!p->any)
		return E_OK;
	if (p->first_leaf != all->leaves)
		return not_leaf(p->last_index - p->leaves + 1, all->leaves, e);
	all->leaves += p->leaves;
	all->last_index = p->last_index;
	if (p->last_run != 0)
		all->last_run = p->last_run;
	all->last_ms = p->last_ms;
	if (!all->took && p->took) {
		all->took = true;
		all->took_ms = p->took_ms;
	}
	for (size_t i = 0; i < p->trees_n && rc == E_OK; i++)
		rc = add_subtree(all, &p->trees[i], e);
	return rc;
}

enum code ca_check_end(const struct ca_check *c, struct ca_db db,
    struct ca_crypto crypto, struct err *e)
{
	struct part all = {0};
	struct ca_meta built = {0};
	struct ca *ca;
	enum code rc = E_OK;

	if (c->empty)
		return E_OK;
	for (size_t i = 0; i < c->parts_n && rc == E_OK; i++)
		rc = join(&all, &c->parts[i], e);
	if (rc != E_OK || (rc = ca_open(&ca, db, crypto, e)) != E_OK)
		return rc;
	built.applied = all.last_index;
	built.time_ms = all.last_ms;
	built.genesis_ms = all.took_ms;
	built.tree_size = all.leaves;
	rc = state_agrees(ca, &built, all.took, all.last_run, &all.digest, e);
	if (rc == E_OK && !sum_same(&all.made, &all.found))
		rc = err_set(e, E_CORRUPT,
		    "the tree and the indexes are not those of the records");
	ca_close(ca);
	return rc;
}

enum code ca_check(struct ca_db db, struct ca_crypto crypto, struct err *e)
{
	struct ca_check *c;
	enum code rc = ca_check_begin(&c, db, e);

	if (rc != E_OK)
		return rc;
	for (size_t i = 0; i < c->parts_n && rc == E_OK; i++)
		rc = ca_check_part(c, i, db, e);
	if (rc == E_OK)
		rc = ca_check_end(c, db, crypto, e);
	ca_check_free(c);
	return rc;
}
