/* shun.h -- Isolates the members that an operator has named. */
#ifndef QUORATE_NODE_RAFT_SHUN_H
#define QUORATE_NODE_RAFT_SHUN_H

#include "ca/ca.h"

struct node;
struct peer;

struct shun {
	struct buf signed_msg; /* as its operator made it; empty: none yet */
	uint64_t until_ms; /* its end, and number: a later one replaces it */
	uint64_t nodes[CA_LIST_MAX];
	size_t n; /* 0 once it is over */
};

/* Takes what the disk has. */
enum code shun_start(struct node *n, struct err *e) MUST_CHECK;
/* Does it still hold?  Called where members, operators or the time changed. */
void shun_review(struct node *n);
/* An operator's, by a peer, which may be gone after this. */
void shun_hear(struct node *n, struct peer *p, struct span signed_msg);
/* An operator's, by HTTP: struct front_ops. */
enum code shun_order(void *ctx, struct span signed_msg, struct err *e);

#endif
