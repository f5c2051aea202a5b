/* deny_lift.pml -- A model of one name's deny rule while blocks are lifted without
 * a quorum.  ADR 105 has the mechanism, and deny.pml the rules of level 8.
 *
 * Two nodes have journals, and may act as if they were offline at any step.  A
 * write replaces only the version that it read, so a plan and its write are one
 * step; deny.pml has the delayed write.  A CRL is signed and published in one
 * entry.  Node 1 has the issuer.  Sets are of orders unless they say otherwise. */
#ifndef ENTRIES
#define ENTRIES 4
#endif
#ifndef ORDERS
#define ORDERS 2
#endif
#ifndef LIFTS
#define LIFTS 1
#endif
#ifndef RECEIPTS
#define RECEIPTS 2 /* envelopes that are journaled, at both nodes together */
#endif
#ifndef HOLDS
#define HOLDS 0 /* 1: each order covers a certificate; 0: none, or --force */
#endif
#ifndef OTHERS
#define OTHERS 0 /* 1: the command writes, and other names' rules are removed */
#endif
#ifndef DROP_WAITS
#define DROP_WAITS 1 /* 0: marks wait for journaled-at only, which weakens holds */
#endif

/* Planted errors, each described where it is used. */
#define BLOCK_WITHOUT_MARK 1
#define DROP_UNMERGED 2
#define NO_HOLD 3
#define ONE_HOLD_PER_NODE 4
#define DELETE_AT_EVERY_PLAN 5
#define HOLD_FOR_EVER 6
#define ADD_DESPITE_MARKS 7
#define MERGE_RESTORES_RULE 8
#define DROP_WITHOUT_INDEX 9
#define LIFT_WITHOUT_INDEX 10
#define ANY_FALSE_MARK 11
#define ENDED_IGNORES_MARKS 12
#define RECEIPT_LEAVES_OWED 13
#define PERIOD_LEAVES_NO_LIFT 14
#define DROP_BEFORE_CRLS 15
#ifndef PLANT
#define PLANT 0
#endif
#define planted(error) (PLANT == error)

#define when(condition, action) if :: (condition) -> action :: else fi
#define min(a, b) ((a) < (b) -> (a) : (b))
#define max(a, b) ((a) > (b) -> (a) : (b))
#define bit(i) (1 << (i))
#define has(set, i) (((set) & bit(i)) != 0)
#define add(set, more) set = (set) | (more)
#define NEVER 255 /* as an index */
hidden byte D1, D2, D3, D4, D5, D6, turn, who, fresh, raised, unsure, wrote;
#define require(invariant, condition) invariant = (condition); assert(invariant)

/* ---- The log ---- */

/* owed: the orders that a direct lift ended last, whose rule waits for CRLs as
 * at level 8.  revoked, and merged, the oldest node's CRL, are indexes. */
typedef Replicated { byte applied, known, standing, owed, listed, lifted, revoked, merged };
Replicated head, view[2];
byte tombstones, content[2];
byte names[LIFTS];
byte live = 3 * HOLDS; /* their certificate has not expired */

#define room (head.applied < ENTRIES + 1)

inline log_order(o)
{
	head.applied++;
	when(!has(head.known, o),
	    add(head.known, bit(o));
	    add(head.standing, bit(o) & ~tombstones);
	    head.owed = 0;
	    head.revoked = head.applied;
	    /* Planted: an order that never stood leaves the ledger no lift. */
	    head.lifted = (head.standing == 0 && !planted(PERIOD_LEAVES_NO_LIFT)))
}

inline log_lift(l, late)
{
	head.applied++;
	/* Planted: a journaled lift is like a direct one; and its receipt changes
	 * nothing after a direct one. */
	when(head.standing != 0 && (head.standing & ~names[l]) == 0,
	    head.lifted = true;
	    head.owed = head.standing);
	when(late && !planted(MERGE_RESTORES_RULE) &&
	    (head.standing != 0 || !planted(RECEIPT_LEAVES_OWED)),
	    head.owed = head.owed & ~names[l]);
	head.standing = head.standing & ~names[l];
	add(tombstones, names[l])
}

inline learn(n)
{
	view[n].applied = head.applied;
	view[n].known = head.known;
	view[n].standing = head.standing;
	view[n].owed = head.owed;
	view[n].listed = head.listed;
	view[n].lifted = head.lifted;
	view[n].revoked = head.revoked;
	view[n].merged = head.merged
}

/* ---- The journals ---- */

/* A journal keeps its records until all are merged.  at is what the node had
 * applied at the first.  lifts, lifts_left and lifts_ever are sets of lifts. */
typedef Journal { byte at, orders, lifts, orders_left, lifts_left, lifts_ever };
Journal journal[2];
byte receipts;

#define named_by(set) \
	((has(set, 0) -> names[0] : 0) | (has(set, 1) -> names[LIFTS - 1] : 0))
#define lifted_by(n) named_by(journal[n].lifts)
#define blocks_of(n) (view[n].standing | journal[n].orders)
#define unlisted(n) ((view[n].known | journal[n].orders) & live & ~view[n].listed)
#define has_unlisted(n) (unlisted(n) != 0)
#define is_quiet(n) (journal[n].lifts == 0 || !has_unlisted(n))

/* ---- The policy ---- */

/* A mark is absent, true (only in marked) or false (also in ended).  Bits 0 and 1
 * are the orders' marks.  A hold's mark belongs to one node and one lift. */
typedef Policy { byte rule, marked, ended, removed_at, journaled_at };
Policy policy;
hidden Policy next;
#define copy(to, from) \
	to.rule = from.rule; to.marked = from.marked; to.ended = from.ended; \
	to.removed_at = from.removed_at; to.journaled_at = from.journaled_at
#define changes \
	(next.rule != policy.rule || next.marked != policy.marked || \
	    next.ended != policy.ended || next.removed_at != policy.removed_at || \
	    next.journaled_at != policy.journaled_at)
#define true_marks (next.marked & ~next.ended)
/* Planted: a node has one mark for all its holds. */
#define holds_of(n) \
	((planted(ONE_HOLD_PER_NODE) -> (journal[n].lifts != 0) : journal[n].lifts) << (2 + 2 * (n)))

/* ---- The true history, which no rule reads ---- */

byte taken;       /* by a node or by the log */
byte written;     /* a node has written their journaled lift */
byte promised[2]; /* a writer is done with them, and the node has not merged them */
byte held;        /* a node had to hold the rule for their certificate */
byte settled[2];  /* lifts that the node wrote when it had no reason to hold */
bool abandoned;   /* a node merged a lift and left its hold's mark true */
bool dropped;     /* marks were dropped after a merge */

inline write()
{
	wrote = wrote || changes;
	copy(policy, next);
	require(D1, policy.rule || ((promised[0] | promised[1]) & ~written) == 0);
	require(D2, policy.rule || (held & live & ~head.listed) == 0)
}

/* ---- A plan ---- */

inline limit(index, n, confirmed)
{
	when(index > view[n].applied && confirmed, index = view[n].applied);
	unsure = unsure || index > view[n].applied
}

inline plan_journal(n)
{
	/* Planted: only a block raises the index; and a block sets no mark. */
	when(journal[n].orders != 0 || !planted(LIFT_WITHOUT_INDEX),
	    next.journaled_at = max(next.journaled_at, journal[n].at));
	fresh = (journal[n].lifts != 0 -> blocks_of(n) : journal[n].orders);
	raised = lifted_by(n);
	/* Planted: a lift waits for no CRL; and a hold is never released. */
	when(has_unlisted(n) && !planted(NO_HOLD), add(fresh, holds_of(n)));
	when(!has_unlisted(n) && !planted(HOLD_FOR_EVER),
	    add(raised, holds_of(n) & next.marked));
	when(journal[n].lifts != 0 || !planted(BLOCK_WITHOUT_MARK),
	    add(next.marked, fresh | raised));
	/* Planted: a mark that is false already counts as raised. */
	when(!planted(DELETE_AT_EVERY_PLAN), raised = raised & ~next.ended);
	add(next.ended, raised);
	when(raised != 0 && true_marks == 0, next.rule = false);
	when((fresh & ~next.ended) != 0, next.rule = true)
}

#define is_needed(v) (v.merged < v.revoked)

/* Marks also wait until every node has signed a CRL since the name's last order.
 * Planted: they do not; they do not wait for the merge; and they leave no index. */
inline plan_removal(n)
{
	when(next.marked != 0 &&
	    (!is_needed(view[n]) || !DROP_WAITS || planted(DROP_BEFORE_CRLS)) &&
	    (next.journaled_at < view[n].merged || planted(DROP_UNMERGED)),
	    next.marked = 0; next.ended = 0;
	    when(!planted(DROP_WITHOUT_INDEX), next.removed_at = view[n].applied));
	when(next.rule && view[n].lifted && !is_needed(view[n]) &&
	    next.journaled_at < view[n].merged,
	    next.rule = false; next.removed_at = view[n].applied)
}

/* Planted: logged orders ignore the marks; one false mark stops all orders; and
 * only orders that stand look at their marks. */
inline plan_logged(n)
{
	fresh = view[n].standing;
	when(is_needed(view[n]), add(fresh, view[n].owed));
	when(!planted(ADD_DESPITE_MARKS) &&
	    (view[n].standing != 0 || !planted(ENDED_IGNORES_MARKS)),
	    fresh = fresh & ~next.ended);
	when(planted(ANY_FALSE_MARK) && next.ended != 0, fresh = 0);
	when(fresh != 0 && next.removed_at <= view[n].applied, next.rule = true)
}

inline plan(n, confirmed)
{
	when(confirmed, learn(n));
	copy(next, policy);
	unsure = false;
	limit(next.removed_at, n, confirmed);
	limit(next.journaled_at, n, confirmed);
	when(journal[n].at != 0, plan_journal(n));
	when(journal[n].at == 0 && confirmed, plan_removal(n));
	plan_logged(n);
	check_plan(n, confirmed);
	write()
}

inline check_plan(n, confirmed)
{
	/* The rule of lifted orders returns only for a hold, or for a journal that
	 * the marks could not wait for. */
	when(!policy.rule && next.rule && (taken & ~written) == 0,
	    require(D5, !is_quiet(n) || (dropped && journal[n].at != 0)));
	when(policy.marked != 0 && next.marked == 0 && policy.journaled_at < head.merged,
	    dropped = true);
	add(written, lifted_by(n));
	promised[n] = journal[n].orders_left & ~tombstones;
	when((journal[n].lifts & ~settled[n]) != 0, add(held, unlisted(n)));
	when(HOLDS && !has_unlisted(n), settled[n] = journal[n].lifts);
	/* A logged order that no lift has ended gets its rule back. */
	when((view[n].standing & head.standing & ~written) != 0 &&
	    view[n].applied >= policy.removed_at, require(D6, next.rule));
	/* After the merge and the CRLs, nothing is left. */
	when(confirmed && head.standing == 0 && journal[0].at == 0 && journal[1].at == 0 &&
	    head.merged >= head.revoked && policy.journaled_at < head.merged,
	    require(D4, !next.rule && next.marked == 0))
}

#define lifts_all(n) \
	(journal[n].lifts != 0 && (taken & ~lifted_by(n)) == 0 && !has_unlisted(n))

/* The nodes take turns and nothing else happens.  Node 1 is offline. */
inline settle(confirmed)
{
	for (turn : 0 .. 7) {
		when(turn == 6, wrote = false);
		who = turn % 2;
		plan(who, (confirmed && who == 0))
	}
	require(D3, !wrote);
	/* A node has lifted every order, and no node has a reason to hold. */
	for (who : 0 .. 1) {
		when(lifts_all(who) && is_quiet(1 - who) && !abandoned,
		    require(D4, !policy.rule))
	}
	skip
}

inline receive(n)
{
	receipts++;
	when(journal[n].at == 0, journal[n].at = view[n].applied)
}

inline end_merge(n)
{
	when(journal[n].orders_left == 0 && journal[n].lifts_left == 0,
	    when((holds_of(n) & policy.marked & ~policy.ended) != 0, abandoned = true);
	    journal[n].at = 0; journal[n].orders = 0; journal[n].lifts = 0;
	    settled[n] = 0;
	    learn(n))
}

#define may_take(o) (o < ORDERS && (o == 0 || taken != 0))

/* The command with --kube-context is the last of these. */
#define ORDER_STEPS(n, o) \
	:: d_step { may_take(o) && receipts < RECEIPTS && \
	    !has(view[n].known | journal[n].orders, o) -> \
		receive(n); add(taken, bit(o)); \
		add(journal[n].orders, bit(o)); add(journal[n].orders_left, bit(o)) } \
	:: d_step { room && has(journal[n].orders_left, o) && journal[n].lifts_left == 0 -> \
		log_order(o); \
		journal[n].orders_left = journal[n].orders_left & ~bit(o); \
		promised[n] = promised[n] & ~bit(o); \
		end_merge(n) } \
	:: d_step { OTHERS && has(journal[n].orders_left, o) -> command(n, o) }

#define LIFT_STEPS(n, l) \
	:: d_step { receipts < RECEIPTS && names[l] != 0 && !has(journal[n].lifts_ever, l) -> \
		receive(n); add(journal[n].lifts_ever, bit(l)); \
		add(journal[n].lifts, bit(l)); add(journal[n].lifts_left, bit(l)) } \
	:: d_step { room && has(journal[n].lifts_left, l) -> \
		log_lift(l, true); \
		journal[n].lifts_left = journal[n].lifts_left & ~bit(l); \
		end_merge(n) }

#define NODE_STEPS(n) \
	:: d_step { learn(n) } \
	:: d_step { plan(n, false) } \
	:: d_step { plan(n, true) } \
	:: d_step { room && journal[n].at == 0 -> sign_crl(n) }

inline command(n, o)
{
	copy(next, policy);
	add(next.marked, bit(o));
	next.journaled_at = NEVER;
	when(!has(next.ended, o), next.rule = true);
	add(promised[n], bit(o) & ~tombstones);
	write()
}

inline sign_crl(n)
{
	head.applied++;
	content[n] = head.applied;
	head.merged = min(content[0], content[1]);
	when(n == 1 && HOLDS, head.listed = head.known);
	learn(n)
}

#define may_sign(set) (names[LIFTS - 1] == 0 && ((set) & ~taken) == 0)
#define sign(set) names[(names[0] != 0) % LIFTS] = set
#define may_order(o) (room && may_take(o) && !has(head.known | tombstones, o))
#define may_lift(l) (room && head.standing != 0 && (head.standing & ~names[l]) == 0)

active proctype steps()
{
	d_step {
		head.applied = 1; head.merged = 1; content[0] = 1; content[1] = 1;
		learn(0); learn(1)
	}
	do
	:: d_step { may_sign(1) -> sign(1) }
	:: d_step { may_sign(2) -> sign(2) }
	:: d_step { may_sign(3) -> sign(3) }
	:: d_step { may_order(0) -> add(taken, 1); log_order(0) }
	:: d_step { may_order(1) -> add(taken, 2); log_order(1) }
	:: d_step { may_lift(0) -> log_lift(0, false) }
#if LIFTS > 1
	:: d_step { may_lift(1) -> log_lift(1, false) }
	LIFT_STEPS(0, 1)
	LIFT_STEPS(1, 1)
#endif
	LIFT_STEPS(0, 0)
	LIFT_STEPS(1, 0)
	ORDER_STEPS(0, 0)
	ORDER_STEPS(1, 0)
	ORDER_STEPS(0, 1)
	ORDER_STEPS(1, 1)
	NODE_STEPS(0)
	NODE_STEPS(1)
	:: d_step { has(live & taken, 0) -> live = live & 2 }
	:: d_step { has(live & taken, 1) -> live = live & 1 }
	:: d_step { OTHERS -> policy.removed_at = head.applied } /* for another name */
	:: d_step { settle(false) }
	:: d_step { settle(true) }
	od
}
