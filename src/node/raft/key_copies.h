/* key_copies.h -- Where the policy asks for it, each node holds a sealed copy
 * of every other node's issuer keys, and gives it to that node's heir (ADR
 * 108).
 *
 * The copies are files beside the log, and travel in status messages.  Owned by
 * the node loop. */
#ifndef QUORATE_NODE_RAFT_KEY_COPIES_H
#define QUORATE_NODE_RAFT_KEY_COPIES_H

#include <stdatomic.h>

#include "ca/ca.h"
#include "ca/model/restorable.h"
#include "wire/wire.h"

struct node;
struct peer;

/* What this node knows of one peer's copy, and of its own at that peer. */
struct peer_copy {
	uint64_t reread_ms; /* when the file is next checked */
	uint64_t holder;    /* whose copy it has: the peer, a node that the peer
			       is an heir of, or 0 if there is none */
	uint64_t revision;
	uint64_t unreadable_ms; /* since when every read has failed; or 0 */
	uint8_t sum[SHA256_LEN];
	struct key_source source;
	bool outdated;       /* the peer has said that it has another */
	bool failing;        /* the last failure is in the node's log */
	uint64_t lacking_ms; /* since when it has no current one; or 0 */
	/* This node's copy, as the peer last said that it holds it. */
	bool told;
	uint8_t own_sum[SHA256_LEN];
	uint64_t own_revision;
};

struct key_copies {
	bool fetched;
	struct buf own; /* empty: the seal key is on the volume */
	uint8_t sum[SHA256_LEN];
	/* False while an heir's first CRL would omit the revocations in this
	 * node's journal, which the lost node's last one may list.  Any thread
	 * reads it. */
	atomic_bool may_hand_out;
	uint64_t unmerged_ms;  /* since then a quorum could have merged them */
	uint64_t tidied_index; /* the view's trust_index at that time */
};

/* By the clock: follows the signer and the policy. */
void key_copies_run(struct node *n);
/* A voter that is heard, and whose current copy this node has long lacked; or
 * NULL.  Call it at least once a second. */
const struct peer *key_copies_unstored(struct node *n);
void key_copies_close(struct node *n);

/* Fills in the part of a status message that is for that peer. */
void key_copies_tell(struct node *n, struct peer *p, struct wire_status *s);
void key_copies_hear(
    struct node *n, struct peer *p, const struct wire_status *s);

/* Before generated keys are offered for issuers.  *waits: ask again, because a
 * member does not hold them yet.  E_UNAVAILABLE: that member is out of reach.
 */
enum code key_copies_confirm(
    struct node *n, bool *waits, struct err *e) MUST_CHECK;

/* *source is set if a copy is at hand, and *has_source says so. */
enum restorable key_copies_judge(struct node *n, const struct ca_node *one,
    struct key_source *source, bool *has_source);

/* For struct front_ops; any thread. */
void key_copies_hand_out(void *ctx, const struct ca_view *v,
    const struct ca_node *heir, struct buf *out);

#endif
