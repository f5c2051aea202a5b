/* deny_ledger.h -- Which deny rules this node's log and journal call for.  It
 * is rebuilt from them at each start.  Owned by the node loop. */
#ifndef QUORATE_NODE_KUBE_DENY_LEDGER_H
#define QUORATE_NODE_KUBE_DENY_LEDGER_H

#include "deny/deny_policy.h"
#include "node/kube/deny_journal.h"

struct node;

/* Starts as {0}. */
struct deny_ledger {
	struct deny_blocks blocks;
	/* {RULE: {why, until, removed_issuer}}: it outlasts its lifted block.
	 * The last two may be absent. */
	json_t *held;
	/* The same for a standing block, if a removed node would hold it. */
	json_t *after_lift;
	uint64_t edition; /* grows when any of those changes */
	bool reading;     /* more of the log or the journal is to be read */
	/* Private: */
	json_t *standing; /* {RULE: its logged blocks}; NULL: outdated */
	json_t *ended;    /* {RULE: the blocks that its last lift named} */
	json_t *lifted;   /* {ID: true} for what any logged lift named */
	struct deny_journal journal;
	json_t *positions; /* {RULE: its position in rows} */
	struct deny_row *rows;
	size_t rows_n, rows_cap;
	uint64_t act, journal_cursor; /* read up to there */
	uint64_t judge_ms;            /* when lifts are judged next */
};

/* Reads on for a few milliseconds.  The node must have a state. */
enum code deny_ledger_follow(
    struct deny_ledger *l, struct node *n, struct err *e) MUST_CHECK;
void deny_ledger_free(struct deny_ledger *l);

#endif
