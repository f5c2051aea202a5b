/* own_clock.h -- Compares this node's clock with the clocks of its peers. */
#ifndef QUORATE_NODE_CORE_OWN_CLOCK_H
#define QUORATE_NODE_CORE_OWN_CLOCK_H

#include <stdatomic.h>

#include "base/buf.h"

struct node;
struct peer;

struct own_clock {          /* this node's, against its peers' */
	char off[200];      /* why its time stamps nothing; empty: it does */
	atomic_bool is_off; /* the same, for other threads */
	/* The same, unless the peers are merely silent since start-up. */
	atomic_bool seems_wrong;
	int64_t behind_ms;  /* against the peers' median */
	int64_t lead_ms;    /* time of day minus monotonic, last */
	uint64_t jumped_ms; /* monotonic; 0: never */
	bool doubted;       /* it jumped, and no peer has said since */
	bool refuted;       /* by credible peers, while it was doubted */
	bool has_jumped;    /* false: jumped_ms is the node's start */
	bool only_ahead;    /* off says no more than that a voter is behind */
	bool told;          /* an event says that it is off */
	/* Time of day minus time since boot, before any step that is in doubt.
	 * Sleep does not change it. */
	int64_t steady_lead_ms;
	bool confirmed; /* a peer has agreed with that */
};

/* Before the mesh starts: its timers go by the time of day. */
void own_clock_start(struct node *n);
void own_clock_watch(struct node *n); /* sets n->clock */
/* Why its clock keeps this node from issuing; empty: it does not.  An offline
 * node needs no peer to confirm it, but waits for a step to be undone. */
const char *own_clock_fault(const struct node *n);
/* Unix time, without a step that this node still expects to be undone, and
 * never before the log's time. */
uint64_t own_clock_steady_ms(const struct node *n);
/* May this node stamp what it is about to propose?  E_UNAVAILABLE. */
enum code own_clock_check(struct node *n, struct err *e) MUST_CHECK;
/* Do this node and that peer take what the other stamps? */
bool own_clock_agrees(const struct peer *p);
/* Is p so far behind that a leader refuses the other's proposals, while nothing
 * speaks against this node's clock? */
bool own_clock_outruns(const struct node *n, const struct peer *p);
/* Do this node and p each wait in vain for the other to confirm its clock? */
bool own_clock_is_deadlocked(const struct node *n, const struct peer *p);
/* Is the peer's clock off, as far as this node can tell? */
bool own_clock_peer_off(const struct node *n, const struct peer *p);
/* An alarm, if one peer does not agree. */
void own_clock_compare(struct node *n);

#endif
