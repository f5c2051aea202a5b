/* removed.h -- Notices removed nodes that still run, and tells them so.
 * Owned by the node loop; not thread-safe. */
#ifndef QUORATE_NODE_RAFT_REMOVED_H
#define QUORATE_NODE_RAFT_REMOVED_H

#include "wire/wire.h"

struct node;
struct peer;

#define REMOVED_MAX CA_LIST_MAX /* the most recently removed are watched */
#define REMOVED_SILENT_MS 8000  /* covers the slow redial of a former peer */

/* A node that this node's log has removed. */
struct removed_node {
	uint64_t id;
	uint64_t index, time_ms;  /* of the removal */
	uint64_t read_ms;         /* when this process read that entry */
	bool forced;              /* as a recovery removes, without a quorum */
	bool watched;             /* it is a former peer of the transport */
	bool running;             /* it was heard within REMOVED_SILENT_MS */
	struct wire_removal said; /* all false if it has sent no notice */
	uint64_t said_ms;
};

struct removed {
	struct removed_node nodes[REMOVED_MAX]; /* oldest removal first */
	size_t nodes_n;
	uint64_t read_upto; /* index of the last trust entry that was read */
	uint64_t told_since_ms; /* members say that this node is removed */
	bool split;             /* another group with a quorum is running */
};

/* Call when the view or the shun list has changed, after the peers have. */
void removed_sync(struct node *n);
/* Looks at what was heard and sends notices; call once for each status. */
void removed_run(struct node *n);
/* The log index of that node's removal; UINT64_MAX if none is known. */
uint64_t removed_at(const struct node *n, uint64_t id);
/* The log's time then; 0 if it is not known. */
uint64_t removed_ms(const struct node *n, uint64_t id);
/* Has that node signed a CRL since its removal?  The log then has all that it
 * will ever issue (ADR 69). */
bool removed_is_complete(const struct node *n, uint64_t id);
/* The index of that node's removal while the leader keeps it a member so that
 * it can sign that CRL; otherwise 0. */
uint64_t removed_awaits_crl(struct node *n, uint64_t id);
/* A notice from a node that is a member in this node's log. */
void removed_hear(struct peer *p, const struct wire_removal *r);
/* False, and no text, if no member says that this node was removed. */
bool removed_told(const struct node *n, char *why, size_t size);
/* The alarm for n->removed.nodes[i]; false if there is none. */
bool removed_alarm(const struct node *n, size_t i, char *why, size_t size);
/* Has that removed node said lately that it removed this one, and goes on? */
bool removed_each_other(const struct removed_node *r);
bool removed_split(const struct node *n); /* any kind of split brain */

#endif
