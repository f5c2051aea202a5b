/* blocks.h -- The blocks of one name, and the IDs by which a lift names them
 * (ADR 105).
 *
 * Each envelope that blocks a name adds a block, whose ID is the envelope's
 * nonce.  The name is blocked while any of them stands.  Pure. */
#ifndef QUORATE_CA_MODEL_BLOCKS_H
#define QUORATE_CA_MODEL_BLOCKS_H

#include "ca/model/types.h"

#define BLOCK_ID_LEN CA_NONCE_LEN
#define BLOCKS_MAX 32 /* of one name in the state */
#define LIFT_IDS_MAX 128

struct blocks {
	/* In the order of the log, with room for one that is being added. */
	struct one_block {
		uint8_t id[BLOCK_ID_LEN];
		uint64_t since_ms;
		enum ca_reason reason;
		uint8_t comment[CA_COMMENT_MAX];
		size_t comment_len;
	} v[BLOCKS_MAX + 1];
	size_t n;
};

/* A row from below level 9 is one block.  False: row->each does not decode. */
bool blocks_read(struct blocks *out, const struct ca_block *row);
/* Appends what goes into ca_block.each; a failure shows in buf_check(out). */
void blocks_write(struct buf *out, const struct blocks *all);

/* Takes the time, the reason and the comment from `like`.  If there are then
 * too many, the first two become one that no earlier lift names.  index: of the
 * entry that adds it. */
void blocks_add(struct blocks *all, const uint8_t id[BLOCK_ID_LEN],
    const struct ca_block *like, uint64_t index);
/* NULL if none has that ID. */
struct one_block *blocks_find(
    struct blocks *all, const uint8_t id[BLOCK_ID_LEN]);
void blocks_remove(struct blocks *all, struct one_block *one);
/* The one that began first.  There must be one. */
const struct one_block *blocks_first(const struct blocks *all);

/* Was the ID made from a log index, for blocks whose nonces are not kept? */
bool block_id_is_index(const uint8_t id[BLOCK_ID_LEN]);
bool lift_names(const struct ca_revoke *lift, const uint8_t id[BLOCK_ID_LEN]);
/* Does this revocation block a name? */
bool revocation_blocks(const struct ca_revoke *r);
/* The lift, if that is all of the commands and it names its blocks; or NULL.
 * Only such a lift can be journaled. */
const struct ca_revoke *lift_by_ids(const struct ca_admin *commands, size_t n);

#endif
