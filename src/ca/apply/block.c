/* block.c -- Keeps the blocks, and refuses the requests that they stop. */
#include "ca/apply/block.h"

#include <string.h>

#include "ca/apply/offline.h"
#include "ca/model/scopes.h"

struct span block_key(
    uint8_t key[CA_BLOCK_KEY_LEN], enum ca_revoke_by by, struct span what)
{
	key[0] = (uint8_t)by;
	sha256_of(key + 1, what);
	return span_of(key, CA_BLOCK_KEY_LEN);
}

enum code ca_block_get(const struct ca *ca, enum ca_revoke_by by,
    struct span what, struct ca_block *out, struct err *e)
{
	uint8_t key[CA_BLOCK_KEY_LEN];

	return state_get_row(
	    ca, CA_T_BLOCK, block_key(key, by, what), row_block, out, e);
}

enum code standing_get(const struct ca *ca, const struct ca_revoke *r,
    struct standing *out, struct err *e)
{
	struct ca_block row;
	enum code rc = ca_block_get(ca, r->by, r->what, &row, e);

	out->by = r->by;
	out->what = r->what;
	out->index = rc == E_OK ? row.index : 0;
	out->all.n = 0;
	if (rc == E_OK && !blocks_read(&out->all, &row))
		return err_set(e, E_CORRUPT, "a block's row");
	return rc == E_NOTFOUND ? E_OK : rc;
}

enum code standing_put(struct ca *ca, const struct standing *s, struct err *e)
{
	uint8_t key[CA_BLOCK_KEY_LEN];
	const struct span at = block_key(key, s->by, s->what);
	const struct one_block *first;
	struct buf each = {0};
	enum code rc;

	if (s->all.n == 0)
		return state_del(ca, CA_T_BLOCK, at, e);
	first = blocks_first(&s->all);
	blocks_write(&each, &s->all);
	if ((rc = buf_check(&each, e)) == E_OK)
		rc = state_put_row(ca, CA_T_BLOCK, at, row_block,
		    &(struct ca_block){.by = s->by,
			.what = s->what,
			.since_ms = first->since_ms,
			.reason = first->reason,
			.comment = span_of(first->comment, first->comment_len),
			.index = s->index,
			.each = buf_span(&each)},
		    e);
	buf_free(&each);
	return rc;
}

bool ca_block_is_lifted(const struct ca_block *b, const struct ca_lifts *lifts)
{
	struct blocks all;
	bool lifted = lifts != NULL && blocks_read(&all, b);

	for (size_t i = 0; lifted && i < all.n; i++)
		lifted = lifts->have(lifts->ctx, b->by, b->what, all.v[i].id);
	return lifted;
}

enum code block_check_one(struct ca *ca, enum ca_revoke_by by, struct span what,
    const char *who, struct ca_result *out, struct err *e)
{
	struct ca_block block;
	enum code rc;

	if (what.len == 0)
		return E_OK;
	rc = ca_block_get(ca, by, what, &block, e);
	if (rc != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	if (ca_block_is_lifted(&block, ca->lifts))
		return E_OK;
	return refuse(out, CA_BLOCKED,
	    "%s is %s (%s) and cannot get certificates until an operator "
	    "lifts the block (quorate revoke --lift)",
	    who, scope_is_kind(by) ? "blocked" : "revoked",
	    ca_reason_name(block.reason));
}

enum code block_check(struct ca *ca, struct span identity, struct span holders,
    struct ca_result *out, struct err *e)
{
	struct blockable names[BLOCKABLES];
	enum code rc = E_OK;

	holders_blockables(names, identity, holders);
	for (size_t i = 0; i < BLOCKABLES && rc == E_OK && !refused(out); i++)
		rc = block_check_one(
		    ca, names[i].by, names[i].what, names[i].who, out, e);
	return rc;
}

enum code block_check_scopes(struct ca *ca, const struct ca_issue *i,
    struct ca_result *out, struct err *e)
{
	struct scopes s;
	enum code rc = E_OK;

	scopes_of(&s, i);
	for (size_t k = 0; k < s.n && rc == E_OK && !refused(out); k++)
		rc = block_check_one(
		    ca, s.names[k].by, s.names[k].what, s.names[k].who, out, e);
	return rc;
}

enum code ca_block_next(const struct ca *ca, uint8_t key[CA_BLOCK_KEY_LEN],
    struct ca_block *out, struct err *e)
{
	struct span at, val;
	enum code rc = ca->db.ops->seek(ca->db.ctx, CA_T_BLOCK,
	    span_of(key, CA_BLOCK_KEY_LEN), true, &at, &val, e);

	if (rc != E_OK)
		return rc;
	if (at.len != CA_BLOCK_KEY_LEN)
		return err_set(e, E_CORRUPT, "a block's key");
	memcpy(key, at.p, CA_BLOCK_KEY_LEN);
	return row_read(val, row_block, out, e);
}
