/* peers.h -- What this node knows about the other nodes. */
#ifndef QUORATE_NODE_CORE_PEERS_H
#define QUORATE_NODE_CORE_PEERS_H

#include "mesh/mesh.h"
#include "node/raft/key_copies.h"
#include "node/core/pace.h"
#include "node/raft/level.h"

struct node;

struct peer {
	uint64_t id;
	bool in_mesh;
	/* as last heard */
	uint64_t heard_ms, status_ms;
	uint64_t sent_ms; /* by its clock, of that status */
	struct least rtt;
	uint64_t applied, tree_size;
	int64_t clock_offset_ms;
	struct least behind; /* our time since boot less its time of day */
	uint64_t lead_ms;    /* its time of day less its time since boot */
	bool issuing, doors_only, full, serves_cluster, fetches_crls, ambient;
	bool without_istio;
	bool hsm_failed, halted, clock_doubted, crls_lacking;
	struct node_places places;
	struct promises promises;
	uint64_t promises_ms; /* when they came; 0: its release makes none */
	bool stands_still;    /* they came from its watcher, not in a status */
	struct peer_copy copy;
	uint8_t crl_notices[WIRE_NOTICES_MAX];
	size_t crl_notices_len;
	uint64_t issued, refused, published;
	struct peer_level level;
	struct wire_link links[WIRE_LINKS_MAX];
	size_t links_n;
	uint64_t unheard_ms; /* since when its links lack this node, or 0 */
	/* Of this node's newest issuer, if it publishes that one's CRL. */
	uint8_t has_crl[CA_KEY_ID_LEN];
	uint64_t stop_ask, stays_for;   /* stop.c */
	bool differs;                   /* its last head is not this node's */
	struct ca_signed_head early;    /* of a leaf that is not applied here */
	struct ca_set_member promotion; /* by the last head that it signed */
	uint64_t mark_ms; /* when one was wanted so that it can sign a head */
	struct snapshot_out *sending; /* NULL: no snapshot is under way */
	uint64_t snapshot_ms;  /* when it last began or was refused; 0: never */
	uint64_t repair;       /* it lost its log, and asks with this number */
	uint64_t no_shun_ms;   /* when it told of a list that does not hold */
	uint64_t no_move_ms;   /* likewise, of a change of address */
	uint64_t no_head_ms;   /* when it signed a head that cannot be */
	uint64_t removed_ms;   /* when it last said that it removed this node */
	uint64_t vouched_size; /* tree size of the signed head that it told */
	/* stalled.c: why it holds up the quorum, or NULL; and until it
	 * has applied this index, it needs a snapshot that no majority can
	 * sign. */
	const char *stalled;
	uint64_t stranded_below;
	uint64_t halted_at; /* this node's last index when it heard of that */
	/* doubt.c: what it said that cannot be; and what of its proposals this
	 * leader has and has not applied, and until when it pays for those that
	 * were refused */
	uint64_t impossible, impossible_told_ms;
	char impossible_why[40]; /* how that began; another is told at once */
	const char *lead_fault;  /* of what it sent as a leader, last */
	uint64_t lead_fault_ms;
	uint64_t ahead_term, ahead_ms; /* of an entry that it sent too early */
	size_t forwarded, forwarded_bytes;
	uint64_t owes_until_ms;
	/* What makes this node work is rationed: having it hand over, asking
	 * how far the log is, refusing entries, having lost the log.  Each use
	 * takes some time of its own; up to here that is spent. */
	uint64_t hand_over_ms, read_ms, reject_ms, lost_ms;
	uint64_t busy_us; /* the same, for the time that the loop spent on it */
	unsigned beats;   /* heartbeats that it has not answered */
};

struct peer *peers_find(struct node *n, uint64_t id); /* or NULL */
/* Whom this node hears; how many. */
size_t peers_links(const struct node *n, struct wire_link out[WIRE_LINKS_MAX]);
/* Takes the links from p's status.  Call it before status_ms is updated. */
void peers_note_links(
    const struct node *n, struct peer *p, const struct wire_status *s);
/* Does this node hear p, while p has not heard this node for longer than a
 * reconnection takes? */
bool peers_one_way(const struct peer *p);
bool peers_is_heard(struct node *n, uint64_t id); /* lately; or this node */
/* Has that node, which may be this one, lately been running without applying
 * the log? */
bool peers_is_stuck(struct node *n, uint64_t id);
bool peers_among(const raft_id *ids, size_t count, raft_id id);
/* How far a leader knows its log to be; NULL: it is no member. */
const struct raft_peer_status *peers_progress(
    const struct raft_status *st, raft_id id);
bool peers_is_member(const struct raft_conf_state *c, raft_id id);
/* Are these the members that the state names? */
bool peers_are(const struct ca_view *v, const struct raft_conf_state *c);
/* Does an operator want nobody to listen to it? */
bool peers_shunned(const struct node *n, uint64_t id);
/* Has that member said lately that it removed this node? */
bool peers_removed_self(const struct peer *p);
/* False: it is lost, as any message may be. */
bool peers_tell(struct node *n, uint64_t to, enum mesh_channel channel,
    const struct wire_mesh *w);
/* Raft's clock goes as the farthest voter that is heard of asks for. */
void peers_set_pace(struct node *n);
/* How many entries others have applied and this node has not.  Of those heard
 * of lately the lower median counts: one of several may say anything. */
uint64_t report_lag(const struct node *n);
/* Has this node applied all that its leader has? */
bool peers_confirm_current(const struct node *n);

#endif
