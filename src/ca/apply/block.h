/* block.h -- The row of a blocked name, and what ends its blocks.  Only for
 * src/ca; ca/internal.h has the checks of a request. */
#ifndef QUORATE_CA_APPLY_BLOCK_H
#define QUORATE_CA_APPLY_BLOCK_H

#include "ca/internal.h"
#include "ca/model/blocks.h"

struct span block_key(
    uint8_t key[CA_BLOCK_KEY_LEN], enum ca_revoke_by by, struct span what);

/* A name's standing blocks, copied so that they outlast a write. */
struct standing {
	enum ca_revoke_by by;
	struct span what;
	uint64_t index; /* as in struct ca_block */
	struct blocks all;
};

/* Borrows r->what.  There are no blocks if the name is not blocked. */
enum code standing_get(const struct ca *ca, const struct ca_revoke *r,
    struct standing *out, struct err *e) MUST_CHECK;
/* Writes the row of level 9, or deletes it if no block is left. */
enum code standing_put(
    struct ca *ca, const struct standing *s, struct err *e) MUST_CHECK;

/* revoke.c.  E_OK: the name's certificates are still being revoked.  If `stop`,
 * that ends here, and the caller must revoke the rest.  Else E_NOTFOUND. */
enum code revoke_unfinished(struct ca *ca, const struct ca_revoke *r, bool stop,
    struct err *e) MUST_CHECK;
/* Refuses a comment that is not one line of text. */
bool revoke_check_comment(struct span comment, struct ca_result *out);

/* lift.c: refuses a lift that is malformed, whatever the log has. */
bool lift_check(const struct ca_revoke *lift, struct ca_result *out);

/* lift.c: what a journaled block or lift does at level 9.  The first two return
 * E_NOTFOUND if they have done nothing. */

/* For a block whose lift was logged first.  From a journal it becomes the
 * period c until that lift, and otherwise it is refused. */
enum code lift_preceded(struct ca *ca, struct cover c, struct ca_result *out,
    struct err *e) MUST_CHECK;
/* Has the block with that ID begin at c->from_ms, and lowers c->until_ms to its
 * end. */
enum code lift_backdate(struct ca *ca, const uint8_t id[BLOCK_ID_LEN],
    struct cover *c, struct err *e) MUST_CHECK;
/* Another node's receipt of a logged lift: what it ended, it ended by then. */
enum code lift_receive(struct ca *ca, const struct ca_revoke *lift,
    uint64_t at_ms, struct err *e) MUST_CHECK;

#endif
