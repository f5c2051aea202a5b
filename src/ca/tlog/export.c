/* export.c -- log and state for somebody who keeps them elsewhere. */
#include <string.h>

#include "ca/internal.h"
#include "ca/tlog/tlog.h"

enum code ca_row_next(const struct ca *ca, uint64_t after, uint64_t *index,
    struct span *row, struct err *e)
{
	uint8_t at[8];
	struct span key;
	enum code rc = ca->db.ops->seek(
	    ca->db.ctx, CA_T_RECORD, number_key(at, after), true, &key, row, e);

	if (rc == E_OK && key.len != 8)
		return err_set(e, E_CORRUPT, "a record's key is not an index");
	if (rc == E_OK)
		*index = get_u64be(key.p);
	return rc;
}

enum code ca_logged_next(
    const struct ca *ca, uint64_t after, struct ca_logged *out, struct err *e)
{
	struct record_row r = {0};
	struct leaves l;
	uint64_t index = 0;
	enum code rc = ca_row_next(ca, after, &index, &out->row, e);

	if (rc != E_OK ||
	    (rc = leaves_read(out->row, index, &r, &l, e)) != E_OK)
		return rc;
	out->record = r.record;
	out->revoked = r.revoked;
	out->pruned = 0;
	if (!l.pruned)
		return E_OK;
	for (size_t i = 0; i < l.n; i++)
		out->pruned += get_u64be(leaf_at(&l, i).p + 1) > after;
	out->record.index = index;
	out->record.leaf = l.first + l.n - out->pruned;
	return E_OK;
}

static enum code write_row(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct buf *out = arg;

	buf_add_u8(out, (uint8_t)t);
	buf_add_u16be(out, (uint16_t)key.len);
	buf_add_u32be(out, (uint32_t)val.len);
	buf_add_span(out, key);
	if (val.len > 0)
		buf_add_span(out, val);
	return buf_check(out, e);
}

enum code ca_state_write(const struct ca *ca, struct buf *out, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; i < all_tables_n && rc == E_OK; i++)
		if (table_class(all_tables[i]) == CA_TABLE_SMALL)
			rc = each_row(ca->db, all_tables[i], SPAN_EMPTY,
			    write_row, out, e);
	return rc;
}

enum code ca_state_read(struct span in, ca_row_fn *fn, void *arg, struct err *e)
{
	struct reader r;
	enum code rc = E_OK;

	reader_init(&r, in);
	while (rc == E_OK && r.left > 0) {
		enum ca_table t = (enum ca_table)read_u8(&r);
		uint16_t key_len = read_u16be(&r);
		uint32_t val_len = read_u32be(&r);
		struct span key = read_span(&r, key_len);
		struct span val = read_span(&r, val_len);

		if (r.bad || key.len == 0 || key.len > CA_DB_KEY_MAX ||
		    table_class(t) != CA_TABLE_SMALL)
			return err_set(e, E_CORRUPT,
			    "the data does not contain valid state rows");
		rc = fn(arg, t, key, val, e);
	}
	return rc;
}

/* RFC 9162 section 2.1.2: two subtrees of one size become the next larger. */
static void add_leaf(struct tlog_reader *t, struct span leaf)
{
	tlog_leaf(t->tops[t->tops_n++], leaf);
	for (uint64_t n = ++t->leaves; n % 2 == 0; n /= 2, t->tops_n--)
		tlog_node(t->tops[t->tops_n - 2], t->tops[t->tops_n - 2],
		    t->tops[t->tops_n - 1]);
	for (size_t i = 0; i < t->past_n; i++)
		if (t->past[i].leaves == t->leaves)
			tlog_read_root(t, t->past[i].root);
}

enum code tlog_read(
    struct tlog_reader *t, uint64_t index, struct span row, struct err *e)
{
	struct record_row r = {0};
	struct leaves l;
	enum code rc = leaves_read(row, index, &r, &l, e);

	if (rc != E_OK)
		return rc;
	if (l.first != t->leaves || l.first_index <= t->index)
		return err_set(e, E_CORRUPT,
		    "record %llu is leaf %llu, expected leaf %llu",
		    (unsigned long long)l.first_index,
		    (unsigned long long)l.first, (unsigned long long)t->leaves);
	t->index = index;
	t->last.record = r.record;
	t->last.serial = r.serial;
	t->last.identity = r.identity;
	t->last.holders = r.pod;
	t->last.descent = r.descent;
	t->last.revoked = r.listed == CA_T_ACT ? r.revoked : 0;
	t->last.trust = r.listed == CA_T_TRUST;
	t->last.act = r.listed == CA_T_ACT;
	t->last.pruned = l.pruned ? l.n : 0;
	t->acts += t->last.act || r.listed == CA_T_IMPORT;
	t->long_lived += r.long_lived;
	if (l.pruned)
		t->last_run = index;
	for (size_t i = 0; i < l.n; i++)
		add_leaf(t, leaf_at(&l, i));
	return E_OK;
}

void tlog_read_root(const struct tlog_reader *t, uint8_t out[SHA256_LEN])
{
	size_t i = t->tops_n;

	if (i == 0) {
		sha256_of(out, SPAN_EMPTY);
		return;
	}
	memcpy(out, t->tops[--i], SHA256_LEN);
	while (i-- > 0)
		tlog_node(out, t->tops[i], out);
}
