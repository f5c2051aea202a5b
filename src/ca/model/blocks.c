#include "ca/model/blocks.h"

#include <string.h>

#define INDEX_AT (BLOCK_ID_LEN - 8) /* the bytes before it are zero */

static void id_of_index(uint8_t id[BLOCK_ID_LEN], uint64_t index)
{
	memset(id, 0, INDEX_AT);
	put_u64be(id + INDEX_AT, index);
}

bool block_id_is_index(const uint8_t id[BLOCK_ID_LEN])
{
	return get_u64be(id) == 0;
}

static bool fill(struct one_block *one, const struct ca_block *like)
{
	one->since_ms = like->since_ms;
	one->reason = like->reason;
	one->comment_len = 0;
	if (like->comment.len > CA_COMMENT_MAX)
		return false;
	one->comment_len = like->comment.len;
	if (one->comment_len > 0)
		memcpy(one->comment, like->comment.p, one->comment_len);
	return true;
}

bool blocks_read(struct blocks *out, const struct ca_block *row)
{
	struct reader in;

	out->n = 0;
	if (row->each.len == 0) {
		id_of_index(out->v[0].id, row->index);
		return fill(&out->v[out->n++], row);
	}
	for (reader_init(&in, row->each); in.left > 0; out->n++) {
		struct ca_block fields = {0};

		read_bytes(&in, out->v[out->n].id, BLOCK_ID_LEN);
		fields.since_ms = read_u64be(&in);
		fields.reason = (enum ca_reason)read_u8(&in);
		fields.comment = read_span(&in, read_u8(&in));
		if (in.bad || out->n == BLOCKS_MAX ||
		    !fill(&out->v[out->n], &fields))
			return false;
	}
	return true;
}

void blocks_write(struct buf *out, const struct blocks *all)
{
	for (const struct one_block *b = all->v; b < all->v + all->n; b++) {
		buf_add(out, b->id, BLOCK_ID_LEN);
		buf_add_u64be(out, b->since_ms);
		buf_add_u8(out, (uint8_t)b->reason);
		buf_add_u8(out, (uint8_t)b->comment_len);
		buf_add(out, b->comment, b->comment_len);
	}
}

struct one_block *blocks_find(
    struct blocks *all, const uint8_t id[BLOCK_ID_LEN])
{
	for (size_t i = 0; i < all->n; i++)
		if (memcmp(all->v[i].id, id, BLOCK_ID_LEN) == 0)
			return &all->v[i];
	return NULL;
}

void blocks_remove(struct blocks *all, struct one_block *one)
{
	size_t after = (size_t)(all->v + --all->n - one);

	memmove(one, one + 1, after * sizeof(*one));
}

void blocks_add(struct blocks *all, const uint8_t id[BLOCK_ID_LEN],
    const struct ca_block *like, uint64_t index)
{
	if (blocks_find(all, id) != NULL)
		return;
	memcpy(all->v[all->n].id, id, BLOCK_ID_LEN);
	(void)fill(&all->v[all->n++], like); /* the decoder limits a comment */
	if (all->n <= BLOCKS_MAX)
		return;
	blocks_remove(all, &all->v[all->v[0].since_ms <= all->v[1].since_ms]);
	id_of_index(all->v[0].id, index);
}

const struct one_block *blocks_first(const struct blocks *all)
{
	const struct one_block *first = all->v;

	for (size_t i = 1; i < all->n; i++)
		if (all->v[i].since_ms < first->since_ms)
			first = &all->v[i];
	return first;
}

bool lift_names(const struct ca_revoke *lift, const uint8_t id[BLOCK_ID_LEN])
{
	for (size_t at = 0; at < lift->block_ids.len; at += BLOCK_ID_LEN)
		if (memcmp(lift->block_ids.p + at, id, BLOCK_ID_LEN) == 0)
			return true;
	return false;
}

bool revocation_blocks(const struct ca_revoke *r)
{
	return r->by != CA_REVOKE_SERIAL && r->by != CA_REVOKE_MANY;
}

const struct ca_revoke *lift_by_ids(const struct ca_admin *commands, size_t n)
{
	return n == 1 && commands->kind == CA_ADMIN_LIFT_BLOCK &&
		       commands->u.revoke.block_ids.len > 0
		   ? &commands->u.revoke
		   : NULL;
}
