/* lift.pml -- A model of one name's block, of lifts without a quorum, and of
 * their merge at feature level 9.  ADR 105 has the mechanism.
 *
 * The rules compare a time only with a certificate's, or take the lesser of two.
 * So one certificate and three ticks are enough: before it, with it, and after it.
 *
 * The nodes may do more than real ones.  A lift names any orders that exist.  A
 * node never learns of a logged order, so only its journal stops it from issuing.
 * After the lifts, it merges its records in any order.  Nothing is pruned. */
#ifndef ORDERS
#define ORDERS 2
#endif
#ifndef LIFTS
#define LIFTS 2
#endif
#ifndef RECEIPTS
#define RECEIPTS 8 /* envelopes that are journaled, at both nodes together */
#endif
#ifndef NAMESPACE
#define NAMESPACE 1 /* 0: the name is an identity */
#endif

/* Planted errors, each described where it is used. */
#define LIFT_IN_JOURNAL_ORDER 1
#define LIFT_ENDS_EVERY_ORDER 2
#define NO_TOMBSTONE 3
#define FIRST_LIFT_ONLY 4
#define KEEP_LIFTED_START 5
#define WIDEN_PAST_END 6
#define DIRECT_LIFT_HIDES_RECEIPT 7
#define DIRECT_ORDER_OVER_TOMBSTONE 8
#define IDENTITY_FROM_RECEIPT 9
#define STAMP_WITH_LIFT 10
#define QUORUM_BEFORE_MERGE 11
#define TOMBSTONE_SWEEPS_NOTHING 12
#define NO_PERIOD 13
#ifndef PLANT
#define PLANT 0
#endif
#define planted(error) (PLANT == error)

#define when(condition, action) if :: (condition) -> action :: else fi
#define min(a, b) ((a) < (b) -> (a) : (b))
#define bit(i) (1 << (i))
#define has(set, i) (((set) & bit(i)) != 0)
#define add(set, i) set = (set) | bit(i)
#define drop(set, i) set = (set) & ~bit(i)
#define NEVER 255
hidden byte L1, L2, L3, L4, L5, i;
#define require(invariant, condition) invariant = (condition); assert(invariant)

#define ISSUED 2 /* the certificate's tick */
byte now = 1;

/* ---- The true history, which no rule reads.  Sets are of orders. ---- */

byte taken, named; /* by a node or by the log; by a lift that either accepted */
byte begun;        /* their start is not after the certificate */
byte ended;        /* their earliest lift is before the certificate */
byte excused;      /* the issuer or the log had their lift before the certificate */
byte exposed;      /* a holder logged them, and had no lift from before it */
bool revoked;

inline revoke_for(o)
{
	revoked = true;
	require(L2, !has(excused, o));
	require(L3, has(exposed, o));
	require(L5, has(begun, o))
}

inline history_lift(l)
{
	named = named | names[l];
	when(now < ISSUED, ended = ended | names[l])
}

/* ---- The log ---- */

byte names[LIFTS];

/* An order is unknown, stands (upto is NEVER), has a period, or has only a
 * tombstone (it is not applied, and upto is set). */
byte applied, standing, direct;
byte start[ORDERS], upto[ORDERS] = NEVER;
byte lifts_applied, lifts_direct;

#define UNISSUED 0
#define IN_JOURNAL 1
#define LOGGED 2
byte cert;

#define start_at(t) (NAMESPACE -> (t) : 0)
#define in_period(first, last) ((first) <= ISSUED && ISSUED <= (last))

#define sweep(o, first, last) \
	when(cert == LOGGED && in_period(first, last), revoke_for(o))

inline apply_order(o, t)
{
	add(applied, o);
	start[o] = start_at(t);
	if
	:: upto[o] == NEVER -> add(standing, o); sweep(o, start[o], NEVER)
	:: else ->
		/* Planted: an identity's period starts like a namespace's; and the
		 * period is only kept. */
		when(planted(IDENTITY_FROM_RECEIPT), start[o] = t);
		when(!planted(TOMBSTONE_SWEEPS_NOTHING), sweep(o, start[o], upto[o]))
	fi
}

/* As in ADR 87, no receipt widens an order that a quorum applied directly. */
inline apply_late_order(o, t)
{
	if
	:: !has(applied, o) -> apply_order(o, t)
	:: has(applied, o) && !has(direct, o) && t < start[o] ->
		/* Planted: the sweep reaches to the old start. */
		sweep(o, t, (planted(WIDEN_PAST_END) -> start[o] : min(start[o], upto[o])));
		start[o] = t
	:: else
	fi
}

inline end_order(o, t)
{
	/* Planted: the block has one start, which no lift moves. */
	when(planted(KEEP_LIFTED_START) && has(standing, o) && has(standing, 1 - o),
	    start[1 - o] = min(start[0], start[1]));
	drop(standing, o);
	/* Planted: an unknown order leaves no trace; and an ended one leaves none. */
	when(has(applied, o) || !planted(NO_TOMBSTONE), upto[o] = min(upto[o], t));
	when(planted(NO_PERIOD), start[o] = NEVER)
}

inline apply_lift(l, t)
{
	add(lifts_applied, l);
	for (i : 0 .. ORDERS - 1) {
		/* Planted: the rule of level 8. */
		when(has(names[l], i) || (planted(LIFT_ENDS_EVERY_ORDER) && has(standing, i)),
		    end_order(i, t))
	}
	skip
}

inline apply_late_certificate()
{
	cert = LOGGED;
	for (i : 0 .. ORDERS - 1) {
		when(has(applied, i), sweep(i, start[i], upto[i]))
	}
	skip
}

/* ---- Entries that a quorum applies directly ---- */

/* A tombstone refuses the order.  Planted: the order stands all the same. */
#define may_order(o) \
	(!has(applied, o) && (upto[o] == NEVER || planted(DIRECT_ORDER_OVER_TOMBSTONE)))

inline order_directly(o)
{
	add(taken, o);
	add(exposed, o);
	drop(begun, o);
	when(start_at(now) <= ISSUED, add(begun, o));
	add(direct, o);
	upto[o] = NEVER;
	apply_order(o, now)
}

#define may_lift(l) \
	(!has(lifts_applied, l) && standing != 0 && (standing & ~names[l]) == 0)

inline lift_directly(l)
{
	history_lift(l);
	when(now < ISSUED, excused = excused | names[l]);
	when(planted(DIRECT_LIFT_HIDES_RECEIPT), add(lifts_direct, l));
	apply_lift(l, now)
}

/* ---- The nodes ---- */

typedef Node {
	byte got_orders, got_lifts;             /* ever */
	byte order_at[ORDERS], lift_at[LIFTS];  /* receipts that wait for the merge */
	byte lifted, lifted_before;             /* orders; before the certificate's tick */
	byte ahead;                             /* orders that precede the lifts */
	bool has_cert
};
Node node[2];
byte receipts;

#define waiting(at, count) ((at[0] != 0) | (count > 1 && at[count - 1] != 0) << 1)
#define orders_of(n) waiting(node[n].order_at, ORDERS)
#define lifts_of(n) waiting(node[n].lift_at, LIFTS)
#define is_merged(n) (orders_of(n) == 0 && lifts_of(n) == 0 && !node[n].has_cert)

inline receive_order(n, o)
{
	receipts++;
	add(taken, o);
	when(!has(direct, o) && start_at(now) <= ISSUED, add(begun, o));
	add(node[n].got_orders, o);
	node[n].order_at[o] = now;
	when(planted(LIFT_IN_JOURNAL_ORDER) && lifts_of(n) == 0, add(node[n].ahead, o))
}

inline receive_lift(n, l)
{
	receipts++;
	history_lift(l);
	add(node[n].got_lifts, l);
	node[n].lift_at[l] = now;
	when(now <= ISSUED && cert == UNISSUED, node[n].lifted = node[n].lifted | names[l]);
	when(now < ISSUED, node[n].lifted_before = node[n].lifted)
}

/* Planted: a certificate may have the time of the lift's receipt. */
#define may_issue(n) \
	(cert == UNISSUED && now == ISSUED && (orders_of(n) & ~node[n].lifted) == 0 && \
	    (node[n].lifted == node[n].lifted_before || planted(STAMP_WITH_LIFT)))

inline issue(where, lifted_orders)
{
	cert = where;
	excused = excused | lifted_orders;
	when(where == LOGGED, ended = ended | named); /* also earlier in this tick */
	node[0].has_cert = (where == IN_JOURNAL);
	node[0].lifted = 0;
	node[1].lifted = 0
}

inline merge_lift(n, l)
{
	/* Planted: an envelope counts once; and a direct one hides the receipts. */
	when(!(planted(FIRST_LIFT_ONLY) && has(lifts_applied, l)) && !has(lifts_direct, l),
	    apply_lift(l, node[n].lift_at[l]));
	node[n].lift_at[l] = 0
}

inline merge_order(n, o)
{
	when(!has(node[n].lifted_before, o), add(exposed, o));
	apply_late_order(o, node[n].order_at[o]);
	node[n].order_at[o] = 0
}

inline check_merged()
{
	require(L1, standing == (taken & ~named));
	require(L4, cert == UNISSUED || revoked || (begun & ~ended) == 0)
}

/* Planted: a lift waits for the orders that were journaled before it. */
#define ORDER_STEPS(n, o) \
	:: d_step { o < ORDERS && receipts < RECEIPTS && (o == 0 || taken != 0) && \
	    !has(node[n].got_orders, o) -> receive_order(n, o) } \
	:: d_step { has(orders_of(n), o) && (lifts_of(n) == 0 || has(node[n].ahead, o)) -> \
	    merge_order(n, o) }

#define LIFT_STEPS(n, l) \
	:: d_step { l < LIFTS && receipts < RECEIPTS && names[l % LIFTS] != 0 && \
	    !has(node[n].got_lifts, l) -> receive_lift(n, l) } \
	:: d_step { has(lifts_of(n), l) && (orders_of(n) & node[n].ahead) == 0 -> \
	    merge_lift(n, l) }

#define may_sign(set) (names[LIFTS - 1] == 0 && ((set) & ~taken) == 0)
#define sign(set) names[(names[0] != 0) % LIFTS] = set

active proctype steps()
{
	do
	:: d_step { now < ISSUED || (now == ISSUED && cert != UNISSUED) -> now++ }
	:: d_step { may_sign(1) -> sign(1) }
	:: d_step { may_sign(2) -> sign(2) }
	:: d_step { may_sign(3) -> sign(3) }
	:: d_step { may_order(0) -> order_directly(0) }
	:: d_step { may_lift(0) -> lift_directly(0) }
#if ORDERS > 1
	:: d_step { taken != 0 && may_order(1) -> order_directly(1) }
	ORDER_STEPS(0, 1)
	ORDER_STEPS(1, 1)
#endif
#if LIFTS > 1
	:: d_step { may_lift(1) -> lift_directly(1) }
	LIFT_STEPS(0, 1)
	LIFT_STEPS(1, 1)
#endif
	ORDER_STEPS(0, 0)
	ORDER_STEPS(1, 0)
	LIFT_STEPS(0, 0)
	LIFT_STEPS(1, 0)
	/* The nodes are alike, so node 0 issues, or a third that has no journal. */
	:: d_step { may_issue(0) -> issue(IN_JOURNAL, node[0].lifted) }
	:: d_step { node[0].has_cert && lifts_of(0) == 0 ->
		node[0].has_cert = false;
		apply_late_certificate()
	}
	/* Planted: a node with a quorum logs a certificate ahead of its lifts. */
	:: d_step { may_issue(0) && standing == 0 &&
	    (lifts_of(0) == 0 || planted(QUORUM_BEFORE_MERGE)) ->
		issue(LOGGED, node[0].lifted)
	}
	:: d_step { cert == UNISSUED && now == ISSUED && standing == 0 -> issue(LOGGED, 0) }
	:: d_step { is_merged(0) && is_merged(1) -> check_merged() }
	:: d_step { now > ISSUED } /* not a deadlock */
	od
}
