/* history.pml -- What really happened.  Only the invariants read this, and
 * nothing here is pruned or lost in a crash. */

byte released; /* certificates that left their node */

/* An order that took effect reaches up to a moment: a selection to its receipt,
 * and a block to its lift.  The moment is kept both as a tick and as the number
 * of certificates that existed then.  A namespace's block also begins at one. */
typedef Effect { byte tick, certs, from_tick, from_certs };
Effect effect[ORDERS];
byte effective; /* orders */
byte by_receipts; /* of those, the timed ones that no quorum applied directly */

/* The longest window that was in force during each tick. */
byte window_in[TICKS + 1] = WINDOW;

inline history_order(o, at, certs_then, late)
{
	require(O2, !has(effective, o));
	add(effective, o);
	when(late && is_timed(o), add(by_receipts, o));
	when(order[o].kind == NAMESPACE,
	    effect[o].from_tick = at; effect[o].from_certs = certs_then);
	if
	:: order[o].kind == SELECTION ->
		effect[o].tick = at;
		effect[o].certs = certs_then
	:: else ->
		effect[o].tick = NEVER;
		effect[o].certs = CERTS
	fi
}

/* Minimum and maximum do not depend on the order of the receipts. */
inline history_receipt(o, at, certs_then)
{
	when(has(by_receipts, o),
	    effect[o].from_tick = min(effect[o].from_tick, at);
	    effect[o].from_certs = min(effect[o].from_certs, certs_then);
	    when(order[o].kind == SELECTION,
		effect[o].tick = max(effect[o].tick, at);
		effect[o].certs = max(effect[o].certs, certs_then)))
}

inline history_lift()
{
	for (i : 0 .. ORDERS - 1) {
		when(is_block(i) && effect[i].tick == NEVER,
		    effect[i].tick = now; effect[i].certs = certs)
	}
	skip
}

inline history_window()
{
	window_in[now] = max(window_in[now], window)
}
