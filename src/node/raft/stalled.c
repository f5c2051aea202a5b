#include "node/raft/stalled.h"

#include "base/clock.h"
#include "node/core/node.h"
#include "node/core/peers.h"
#include "node/raft/snapshot_out.h"

/* Only a leader sees the snapshot, so the finding outlasts its term. */
static void note_snapshot(struct peer *p)
{
	if (snapshot_out_lacks_majority(p))
		p->stranded_below = p->applied + 1;
	else if (p->applied >= p->stranded_below)
		p->stranded_below = 0;
}

/* The entry that halted the peer may halt this node too.  It must find that out
 * before it goes offline, or it would journal the same request again. */
static void note_halt(struct peer *p, const struct raft_status *st)
{
	if (!p->halted)
		p->halted_at = 0;
	else if (p->halted_at == 0 || p->halted_at > st->last_index)
		p->halted_at = st->last_index;
}

static bool is_heard_voter(const struct peer *p, const struct raft_status *st)
{
	return peers_among(st->conf.voters, st->conf.voters_n, p->id) &&
	       p->status_ms != 0 &&
	       clock_mono_ms() - p->status_ms < NODE_SILENT_MS;
}

static const char *obstacle(const struct node *n, const struct peer *p)
{
	if (p->full)
		return "it has no room for the log "
		       "(docs/runbooks/disk-full.md)";
	if (p->halted && store_applied(n->store) >= p->halted_at)
		return "it has stopped serving: see its alarms, and repair it "
		       "or run quorate recover --alone here";
	if (p->stranded_below != 0)
		return "it needs a snapshot, which needs a quorum: start "
		       "another voter, or run quorate recover --alone here";
	if (own_clock_outruns(n, p))
		return "its clock is more than 10 s behind this node's: check "
		       "NTP on both (docs/runbooks/clock-skew.md)";
	if (own_clock_is_deadlocked(n, p))
		return "its clock and this node's disagree: check NTP on both "
		       "(docs/runbooks/clock-skew.md)";
	return NULL;
}

void stalled_watch(struct node *n, const struct raft_status *st)
{
	size_t able = peers_among(st->conf.voters, st->conf.voters_n, n->id);

	for (size_t i = 0; i < n->peers_n; i++) {
		struct peer *p = &n->peers[i];

		note_snapshot(p);
		note_halt(p, st);
		p->stalled = is_heard_voter(p, st) ? obstacle(n, p) : NULL;
		able += is_heard_voter(p, st) && p->stalled == NULL;
	}
	/* A node that is full or halted gains nothing by going offline. */
	if (able <= st->conf.voters_n / 2 && !node_is_stuck(n))
		return;
	for (size_t i = 0; i < n->peers_n; i++) {
		n->peers[i].stalled = NULL;
		n->peers[i].stranded_below = 0;
	}
}

bool stalled_drops(const struct node *n, const struct peer *p)
{
	bool unheard = n->role != RAFT_LEADER && peers_one_way(p);

	return (p->stalled != NULL || unheard) && n->view != NULL &&
	       n->view->policy.offline_window_s != 0;
}
