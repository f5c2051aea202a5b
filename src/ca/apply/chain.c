/* chain.c -- Extends the hash chain of the entries that change trust, and
 * lists operators' entries. */
#include "ca/internal.h"

void chain_link(uint8_t chain[SHA256_LEN], const struct ca_trust_entry *t)
{
	uint8_t at[16];
	struct sha256 h;

	put_u64be(at, t->index);
	put_u64be(at + 8, t->time_ms);
	sha256_init(&h);
	sha256_add(&h, chain, SHA256_LEN);
	sha256_add(&h, at, sizeof(at));
	sha256_add(&h, t->raw.p, t->raw.len);
	sha256_end(&h, chain);
}

enum code chain_extend(
    struct ca *ca, struct span raw, struct record_row *row, struct err *e)
{
	uint8_t link[META_CHAIN_LEN];
	enum code rc = chain_get(ca, link, e);

	if (rc != E_OK)
		return rc;
	chain_link(
	    link, &(struct ca_trust_entry){ca->at, ca->meta.time_ms, raw});
	put_u64be(link + SHA256_LEN, ca->at);
	row->listed = CA_T_TRUST;
	view_changed(ca);
	return put_meta(ca, META_CHAIN, span_of(link, sizeof(link)), e);
}

/* The next record that is listed in t. */
static enum code next_listed(const struct ca *ca, enum ca_table t,
    uint64_t after, struct record_row *row, struct err *e)
{
	uint8_t at[8];
	struct span key, val;
	enum code rc = ca->db.ops->seek(
	    ca->db.ctx, t, number_key(at, after), true, &key, &val, e);

	if (rc == E_OK && key.len != 8)
		return err_set(e, E_CORRUPT, "a row of table %d", (int)t);
	return rc == E_OK ? record_row_get(ca, get_u64be(key.p), row, e) : rc;
}

enum code ca_trust_next(const struct ca *ca, uint64_t after,
    struct ca_trust_entry *out, struct err *e)
{
	struct record_row row = {0};
	enum code rc = next_listed(ca, CA_T_TRUST, after, &row, e);

	if (rc == E_OK)
		*out = (struct ca_trust_entry){
		    row.record.index, row.record.time_ms, row.record.raw};
	return rc;
}

enum code ca_act_next(const struct ca *ca, uint64_t after,
    struct ca_trust_entry *out, uint64_t *revoked, struct err *e)
{
	struct record_row row = {0};
	enum code rc = next_listed(ca, CA_T_ACT, after, &row, e);

	if (rc == E_OK) {
		*out = (struct ca_trust_entry){
		    row.record.index, row.record.time_ms, row.record.raw};
		*revoked = row.revoked;
	}
	return rc;
}
