/* deny_journal.h -- What the blocks and lifts in this node's journal mean for
 * their deny rules (ADR 105).  Owned by the node loop.  The functions that
 * return bool fail only for lack of memory. */
#ifndef QUORATE_NODE_KUBE_DENY_JOURNAL_H
#define QUORATE_NODE_KUBE_DENY_JOURNAL_H

#include <jansson.h>

#include "ca/model/types.h"

struct node;

/* Starts as {0}. */
struct deny_journal {
	json_t *blocks; /* {RULE: {ID: does it stand?}} */
	json_t *forced; /* likewise, the IDs that a lift with --force names */
	json_t *kept;   /* {RULE: the latest keep_rule_s of its lifts} */
};

/* c: a block or a lift, in the envelope with that nonce. */
bool deny_journal_note(struct deny_journal *j, const char *rule,
    const struct ca_admin *c, const uint8_t *nonce) MUST_CHECK;
void deny_journal_clear(struct deny_journal *j);

/* Makes deny_blocks.accepted, and adds to *held why a lifted block's rule
 * stays. standing: {RULE: deny_journal_ids} of the log.  Both results may be
 * NULL. */
bool deny_journal_judge(const struct deny_journal *j, struct node *n,
    const json_t *standing, json_t **accepted, json_t **held) MUST_CHECK;

/* {ID: true} for each block of the row; NULL: out of memory. */
json_t *deny_journal_ids(const struct ca_block *row);
/* The same for those that a lift names. */
json_t *deny_journal_named(const struct ca_revoke *lift);

#endif
