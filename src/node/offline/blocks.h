/* blocks.h -- The revocations and lifts in this node's journal, and what they
 * mean for a request (ADR 69, ADR 105).  Owned by the node loop. */
#ifndef QUORATE_NODE_OFFLINE_BLOCKS_H
#define QUORATE_NODE_OFFLINE_BLOCKS_H

#include "ca/apply/offline.h"
#include "ca/model/blocks.h"

struct node;

/* One for each revocation, for each block that a lift names, and for each node
 * of a suspension. */
struct offline_block {
	size_t at; /* the position in the journal */
	enum ca_revoke_by by;
	uint8_t name[SHA256_LEN];
	uint8_t id[BLOCK_ID_LEN];
	bool is_lift;
	struct suspension suspends; /* its node is 0 for the other two */
};

/* Indexes the entry at that position.  Errors: E_NOMEM. */
enum code offline_blocks_note(struct node *n, size_t at,
    const struct ca_entry *en, struct err *e) MUST_CHECK;

/* The lifts that wait for the merge. */
struct ca_lifts offline_lifts(const struct node *n);
/* The first of them at position `from` or later.  False: there is none. */
bool offline_next_lift(const struct node *n, size_t from, size_t *at);
/* Does the journal have a lift of the block that r and this ID name? */
bool offline_is_lifted(
    const struct node *n, const struct ca_revoke *r, const uint8_t *id);

/* E_DENIED if a revocation that waits for the merge stops this request. */
enum code offline_blocks_check(const struct node *n, const struct ca_issue *i,
    struct span holders, struct err *e) MUST_CHECK;
/* Is r's name blocked here, by the log or by the journal? */
enum code offline_is_blocked(const struct node *n, const struct ca_revoke *r,
    bool *blocked, struct err *e) MUST_CHECK;

#endif
