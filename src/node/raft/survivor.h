/* survivor.h -- One of two voters carries out the restore of the other, without
 * a quorum (ADR 108).  Owned by the node loop. */
#ifndef QUORATE_NODE_RAFT_SURVIVOR_H
#define QUORATE_NODE_RAFT_SURVIVOR_H

#include "ca/ca.h"

struct node;

struct survivor {
	uint64_t lost;    /* 0: no restore is under way */
	struct buf entry; /* the order, as it is to be logged */
	/* Raft is done with it, and the file goes once this index is applied
	 * and durable.  0: not yet. */
	uint64_t done_index;
};

/* The last order that this node logged, and that apply refused. */
struct survivor_refusal {
	uint8_t nonce[CA_NONCE_LEN];
	char why[300]; /* empty: there is none */
};

/* Takes up an order that a crash interrupted.  An error: its file is damaged.
 */
enum code survivor_start(struct node *n, struct err *e) MUST_CHECK;
void survivor_close(struct node *n);

/* Each turn of the loop, before Raft's work. */
void survivor_run(struct node *n);
/* For each entry that was applied. */
void survivor_applied(
    struct node *n, const struct ca_entry *entry, const struct ca_result *r);

/* An operator's command, by HTTP: struct front_ops.  Any other thread. */
enum code survivor_order(void *ctx, struct span signed_msg, struct err *e);

#endif
