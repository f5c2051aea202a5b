/* own_clock.c -- is this node's clock right?  Its peers say, with each status;
 * a node whose clock is off stamps nothing, and so issues nothing. */
#include "node/core/node.h"
#include "node/core/own_clock.h"
#include "node/core/peers.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/metrics.h"

#define CLOCK_OFF_MS 5000
/* After a smaller step, new certificates are still valid by the former time. */
#define STEP_MS (CA_BACKDATE_S * 1000LL * 3 / 4)
/* A new time that lasts so long was a correction, as far as a lone node can
 * tell. */
#define STEP_LASTS_MS (10 * 60 * 1000ULL)

static int compare_offsets(const void *a, const void *b)
{
	int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

/* What it last said of its time still holds. */
static bool tells_time(const struct node *n, const struct peer *p)
{
	return p->status_ms > n->clock.jumped_ms &&
	       clock_mono_ms() - p->status_ms < NODE_SILENT_MS;
}

/* One peer's word ends a doubt: not a learner's, who may be without a vote
 * because its clock is wrong. */
static bool has_say(const struct node *n, const struct peer *p)
{
	struct raft_status st;

	if (!n->clock.doubted)
		return true;
	raft_status(n->raft, &st);
	return st.conf.voters_n < 2 ||
	       peers_among(st.conf.voters, st.conf.voters_n, p->id);
}

/* This node's clock against its peers' median: positive, if it is behind.  Two
 * peers that agree are more than this node; one alone can only agree with it.
 * Of two in the middle the nearer one counts, and none if this node is between
 * them: or one wrong clock of three would stop all. */
static bool median_offset(const struct node *n, int64_t *median)
{
	int64_t offsets[MESH_PEERS_MAX], low, high;
	size_t k = 0;

	for (size_t i = 0; i < n->peers_n; i++)
		if (tells_time(n, &n->peers[i]) && has_say(n, &n->peers[i]))
			offsets[k++] = n->peers[i].clock_offset_ms;
	if (k == 0 || (k == 1 && !n->clock.doubted &&
			  llabs((long long)offsets[0]) > CLOCK_OFF_MS))
		return false;
	qsort(offsets, k, sizeof(offsets[0]), compare_offsets);
	low = offsets[(k - 1) / 2];
	high = offsets[k / 2];
	*median = low > 0 ? low : high < 0 ? high : 0;
	return true;
}

/* Would it reject this node's certificates as not yet valid, by a time that the
 * log does not rule out?  The log's time stands still without a quorum, so this
 * goes by what its clock showed when the doubt began. */
static bool is_plausibly_earlier(const struct node *n, const struct peer *p)
{
	uint64_t its_ms = clock_unix_ms() + (uint64_t)p->clock_offset_ms -
			  (clock_mono_ms() - n->clock.jumped_ms);

	return p->clock_offset_ms < -STEP_MS &&
	       its_ms + 2 * NODE_STAMP_OFF_MS >= ca_time_ms(n->ca);
}

/* One peer that doubts its own clock says no more against this one than a
 * silent peer, unless that could harm workloads. */
static bool peers_are_credible(const struct node *n)
{
	size_t doubted = 0;

	for (size_t i = 0; i < n->peers_n; i++) {
		const struct peer *p = &n->peers[i];

		if (tells_time(n, p) && has_say(n, p) &&
		    (!p->clock_doubted || is_plausibly_earlier(n, p) ||
			++doubted > 1))
			return true;
	}
	return false;
}

/* Also one that fell silent since: it comes back with the clock that it had. */
static bool refuses_stamps(const struct node *n, const struct peer *p)
{
	return p->status_ms > n->clock.jumped_ms && p->clock_offset_ms < 0 &&
	       !own_clock_agrees(p);
}

/* A voter that is so far behind, if there is no quorum without it; else NULL.
 * Whose clock is wrong nobody can say.  But if it is this one, what it logs now
 * holds up all that follows, long after it was set right. */
static const struct peer *needed_and_behind(const struct node *n)
{
	const struct peer *behind = NULL;
	struct raft_status st;
	size_t takers = 1, i = 0;

	while (i < n->peers_n && !refuses_stamps(n, &n->peers[i]))
		i++;
	if (i == n->peers_n)
		return NULL;
	raft_status(n->raft, &st);
	for (i = 0; i < n->peers_n; i++) {
		const struct peer *p = &n->peers[i];

		if (!peers_among(st.conf.voters, st.conf.voters_n, p->id))
			continue;
		if (refuses_stamps(n, p))
			behind = p;
		else
			takers += tells_time(n, p);
	}
	return takers > st.conf.voters_n / 2 ? NULL : behind;
}

static int64_t step_ms(const struct own_clock *c)
{
	return (int64_t)(clock_unix_ms() - clock_boot_ms()) - c->steady_lead_ms;
}

/* A step back from a time that nobody has confirmed is most likely its
 * correction, and can only shorten certificates. */
static bool is_suspect(const struct own_clock *c, int64_t step)
{
	return step > STEP_MS || (step < -STEP_MS && c->confirmed);
}

static bool has_lasted(const struct own_clock *c)
{
	return clock_mono_ms() - c->jumped_ms >= STEP_LASTS_MS;
}

uint64_t own_clock_steady_ms(const struct node *n)
{
	int64_t step = step_ms(&n->clock);
	uint64_t log_ms = n->ca != NULL ? ca_time_ms(n->ca) : 0;
	uint64_t own_ms =
	    clock_unix_ms() - (is_suspect(&n->clock, step) ? (uint64_t)step : 0);

	return own_ms > log_ms ? own_ms : log_ms;
}

/* step was read before the check for a jump, which has therefore seen it. */
static void follow_step(struct node *n, int64_t step)
{
	struct own_clock *c = &n->clock;
	bool was_behind_log =
	    clock_boot_ms() + (uint64_t)c->steady_lead_ms + STEP_MS <
	    ca_time_ms(n->ca);

	if (!c->doubted) {
		c->confirmed = true;
	} else if (llabs((long long)step) > STEP_MS) {
		if (!has_lasted(c) && !was_behind_log)
			return;
		c->confirmed = false;
	}
	c->steady_lead_ms += step;
}

void own_clock_start(struct node *n)
{
	n->clock.steady_lead_ms = (int64_t)(clock_unix_ms() - clock_boot_ms());
	n->clock.lead_ms = (int64_t)(clock_unix_ms() - clock_mono_ms());
}

static bool has_other_voters(const struct node *n)
{
	struct raft_status st;

	raft_status(n->raft, &st);
	return st.conf.voters_n > 1;
}

/* Somebody set the clock, this machine slept, or the node has just started.
 * What peers said was against the time before; and what is stamped before one
 * of them says anything new may be a day ahead, which the log never forgets. */
static void clock_jump(struct node *n)
{
	uint64_t mono_ms = clock_mono_ms();
	int64_t lead = (int64_t)(clock_unix_ms() - mono_ms);
	bool set = llabs((long long)(lead - n->clock.lead_ms)) > CLOCK_OFF_MS;

	if (set)
		mesh_clock_set(n->mesh);
	if (set || n->clock.jumped_ms == 0) {
		n->clock.jumped_ms = mono_ms;
		n->clock.has_jumped = set;
		n->clock.doubted = true;
		n->clock.refuted = false;
		n->clock.behind_ms = 0;
		n->next.status_ms = 0;
	}
	/* Entries that a start has yet to apply may remove the others. */
	if ((n->clock.doubted || n->clock.refuted || n->clock.behind_ms != 0) &&
	    !has_other_voters(n)) {
		n->clock.doubted = n->clock.refuted = false;
		n->clock.behind_ms = 0; /* nobody could correct it */
	}
	n->clock.lead_ms = lead;
}

/* Without a jump nothing points to the clock: the peers are silent. */
static const char *doubt_text(const struct own_clock *c)
{
	if (c->has_jumped)
		return "this node's clock jumped, and no voting peer has "
		       "confirmed the new time: it issues nothing until one "
		       "does; check NTP and that the peers are reachable";
	return "no voting peer has answered since start-up, so this node "
	       "issues nothing: check that the peers are up, the peer "
	       "addresses correct, and this node still in `quorate member "
	       "list`";
}

/* Why this node may not stamp; empty: it may. */
static void clock_fault(struct node *n, char *why, size_t size)
{
	uint64_t now_ms = clock_unix_ms(), log_ms = ca_time_ms(n->ca);
	int64_t step = step_ms(&n->clock);
	const struct peer *p = NULL;

	clock_jump(n);
	/* With nobody to ask, what was found out last holds. */
	if (median_offset(n, &n->clock.behind_ms)) {
		n->clock.doubted =
		    n->clock.doubted &&
		    llabs((long long)n->clock.behind_ms) > CLOCK_OFF_MS;
		n->clock.refuted |= n->clock.doubted && peers_are_credible(n);
		metric_set(M_clock_offset,
		    (uint64_t)llabs((long long)n->clock.behind_ms));
	}
	follow_step(n, step);
	why[0] = '\0';
	if (n->clock.doubted && n->clock.behind_ms == 0)
		snprintf(why, size, "%s", doubt_text(&n->clock));
	else if (llabs((long long)n->clock.behind_ms) > CLOCK_OFF_MS)
		snprintf(why, size,
		    "this node's clock is %lld ms %s its peers' median: it "
		    "issues nothing until the clock is corrected; check NTP "
		    "(docs/runbooks/clock-skew.md)",
		    llabs((long long)n->clock.behind_ms),
		    n->clock.behind_ms > 0 ? "behind" : "ahead of");
	else if (log_ms > now_ms + 2 * NODE_STAMP_OFF_MS)
		snprintf(why, size,
		    "this node's clock is %llu s behind the log's latest "
		    "timestamp: it issues nothing until the clock is "
		    "corrected; check NTP (docs/runbooks/clock-skew.md)",
		    (unsigned long long)(log_ms - now_ms) / 1000);
	else if ((p = needed_and_behind(n)) != NULL)
		snprintf(why, size,
		    "this node's clock is %lld s ahead of node %llu, which "
		    "is needed for a quorum: it issues nothing until the "
		    "clocks agree; check NTP on both "
		    "(docs/runbooks/clock-skew.md)",
		    (long long)(p->clock_offset_ms / -1000),
		    (unsigned long long)p->id);
	n->clock.only_ahead = p != NULL;
}

/* Nobody is there to confirm the time.  The window bounds a clock that is
 * ahead, and the log one that is behind. */
static const char *lone_fault(const struct node *n)
{
	const struct own_clock *c = &n->clock;
	uint64_t latest_ms = clock_unix_ms() + 2 * NODE_STAMP_OFF_MS;

	if (ca_time_ms(n->ca) > latest_ms)
		return "this node's clock is behind the log's latest "
		       "timestamp: "
		       "it issues nothing until the clock is corrected; check "
		       "NTP (docs/runbooks/clock-skew.md)";
	if (is_suspect(c, step_ms(c)))
		return "this node's clock jumped without a quorum: it issues "
		       "nothing for ten minutes, or until the clock is "
		       "corrected; if the new time is right, restart it "
		       "(docs/runbooks/clock-skew.md)";
	if (n->offline.newest_ms > latest_ms && !c->has_jumped &&
	    !has_lasted(c))
		return "this node's clock is behind its own last record: it "
		       "issues nothing for ten minutes, or until the clock is "
		       "corrected; check NTP (docs/runbooks/clock-skew.md)";
	return "";
}

const char *own_clock_fault(const struct node *n)
{
	const struct own_clock *c = &n->clock;
	bool lacks_peer = c->only_ahead || (c->doubted && !c->refuted);

	return n->offline.since_ms != 0 && lacks_peer ? lone_fault(n) : c->off;
}

void own_clock_watch(struct node *n)
{
	clock_fault(n, n->clock.off, sizeof(n->clock.off));
	atomic_store(&n->clock.is_off, own_clock_fault(n)[0] != '\0');
	atomic_store(&n->clock.seems_wrong,
	    atomic_load(&n->clock.is_off) &&
		(!n->clock.doubted || n->clock.has_jumped ||
		    n->clock.behind_ms != 0));
	/* A doubt ends by itself soon: each start begins with one. */
	if (n->clock.told == (n->clock.off[0] != '\0') ||
	    (n->clock.doubted && n->clock.behind_ms == 0))
		return;
	log_event(n->clock.told ? EV_clock_right : EV_clock_off, "why=\"%s\"",
	    n->clock.off);
	n->clock.told = !n->clock.told;
}

enum code own_clock_check(struct node *n, struct err *e)
{
	own_clock_watch(n);
	return n->clock.off[0] == '\0'
		   ? E_OK
		   : err_set(e, E_UNAVAILABLE, "%s", n->clock.off);
}

/* ---- Against one peer ---- */

/* If not, each refuses what the other stamps: of two voters neither would then
 * have a majority. */
bool own_clock_agrees(const struct peer *p)
{
	return llabs((long long)p->clock_offset_ms) <= 2 * NODE_STAMP_OFF_MS;
}

bool own_clock_outruns(const struct node *n, const struct peer *p)
{
	return tells_time(n, p) && p->clock_offset_ms < -NODE_STAMP_OFF_MS &&
	       llabs((long long)n->clock.behind_ms) <= CLOCK_OFF_MS &&
	       !n->clock.doubted;
}

static bool doubts_and_differs(const struct peer *p)
{
	return p->clock_doubted &&
	       llabs((long long)p->clock_offset_ms) > CLOCK_OFF_MS;
}

bool own_clock_is_deadlocked(const struct node *n, const struct peer *p)
{
	return n->clock.doubted && tells_time(n, p) && doubts_and_differs(p);
}

bool own_clock_peer_off(const struct node *n, const struct peer *p)
{
	return doubts_and_differs(p) ||
	       llabs((long long)(p->clock_offset_ms - n->clock.behind_ms)) >
		   CLOCK_OFF_MS;
}

/* Where there are two, nobody can say whose clock is wrong. */
void own_clock_compare(struct node *n)
{
	n->alarm_clocks[0] = '\0';
	for (size_t i = 0; i < n->peers_n; i++) {
		const struct peer *p = &n->peers[i];

		if (n->clock.off[0] == '\0' && tells_time(n, p) &&
		    !own_clock_agrees(p))
			snprintf(n->alarm_clocks, sizeof(n->alarm_clocks),
			    "the clocks of node %llu and this node are %lld "
			    "s apart, so they reject each other's log "
			    "entries: check NTP on both "
			    "(docs/runbooks/clock-skew.md)",
			    (unsigned long long)p->id,
			    llabs((long long)p->clock_offset_ms) / 1000);
	}
}
