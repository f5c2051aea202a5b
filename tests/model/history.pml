/* history.pml -- What really happened.  Only the invariants read this, and
 * nothing here is pruned or lost in a crash. */

byte released; /* certificates that left their node */

/* An order that took effect reaches up to a moment: a selection to its receipt,
 * and a block to its lift.  The moment is kept both as a tick and as the number
 * of certificates that existed then. */
typedef Effect { byte tick, certs };
Effect effect[ORDERS];
byte effective; /* orders */

/* The longest window that was in force during each tick. */
byte window_in[TICKS + 1] = WINDOW;

inline history_order(o, at, certs_then)
{
	require(O2, !has(effective, o));
	add(effective, o);
	if
	:: order[o].kind == SELECTION ->
		effect[o].tick = at;
		effect[o].certs = certs_then
	:: else ->
		effect[o].tick = NEVER;
		effect[o].certs = CERTS
	fi
}

inline history_lift()
{
	for (i : 0 .. ORDERS - 1) {
		when(order[i].kind == BLOCK && effect[i].tick == NEVER,
		    effect[i].tick = now; effect[i].certs = certs)
	}
	skip
}

inline history_window()
{
	window_in[now] = max(window_in[now], window)
}
