/* invariants.pml -- The invariants, stated over the history.  O1, and the
 * "exactly once" of O2, are asserted at the steps that they speak of. */

/* O2: a released certificate stays in its journal until it is in the log. */
inline check_nothing_is_lost()
{
	for (i : 0 .. CERTS - 1) {
		require(O2, !has(released, i) || has(logged, i) ||
		    has(journal[cert[i].issuer].synced, i) ||
		    journal[cert[i].issuer].damaged)
	}
	skip
}

/* O3, when node n signs certificate c offline.  The node cannot know of a
 * window that was lowered after its last statement. */
inline check_window(n, c)
{
	found = 0;
	for (i : crl[n].complete .. now) {
		found = max(found, window_in[i])
	}
	require(O3, now < crl[n].complete + found);
	require(O3, cert[c].not_after <= crl[n].complete + CRL_LIFE)
}

/* O4.  An order covers the certificates that it names and that existed at its
 * moment, and all their descendants.  This is computed from the history alone,
 * so it does not depend on the order of the merge or on what the state kept.
 * A timestamp cannot order two events of one tick: a certificate from later in
 * the tick of that moment may be revoked, and need not be. */
hidden byte must_revoke, may_revoke;
#define names(o, c) \
	(order[o].kind == BLOCK || \
	    (order[o].kind == SERIAL -> order[o].target == c : selects(o, c)))

#define matters(c) (has(logged, c) && alive(c) && !has(revoked_issuers, cert[c].issuer))

inline find_covered()
{
	must_revoke = 0;
	may_revoke = 0;
	for (i : 0 .. certs - 1) {
		for (j : 0 .. ORDERS - 1) {
			when(has(effective, j) && names(j, i),
			    when(effect[j].from_certs <= i && i < effect[j].certs,
				add(must_revoke, i));
			    when(effect[j].from_tick <= cert[i].issued &&
				cert[i].issued <= effect[j].tick, add(may_revoke, i)))
		}
		when(has(must_revoke, cert[i].parent), add(must_revoke, i));
		when(has(may_revoke, cert[i].parent), add(may_revoke, i))
	}
	skip
}

inline check_revocations()
{
	find_covered();
	for (i : 0 .. certs - 1) {
		when(matters(i),
		    require(O4, has(revoked, i) || !has(must_revoke, i));
		    require(O4, !has(revoked, i) || has(may_revoke, i)))
	}
	skip
}

/* R3, after each receipt.  It revokes what it would have, had it come before the
 * certificates and the other receipts, and a lift stays in force.  O4 then holds
 * the certificates that come later to the same history. */
inline check_receipt()
{
	find_covered();
	for (i : 0 .. certs - 1) {
		require(R3, !matters(i) || has(revoked, i) || !has(must_revoke, i))
	}
	found = false;
	for (i : 0 .. ORDERS - 1) {
		found = found || (is_block(i) && effect[i].tick == NEVER)
	}
	require(R3, blocked == found)
}

/* O7: a released certificate that the log lacks was issued within the open
 * interval that the log shows for its node. */
#define in_open_interval(c) \
	(cert[c].issued >= crl[cert[c].issuer].complete && \
	    cert[c].issued < crl[cert[c].issuer].complete + window_of(cert[c].issuer))

inline check_completeness()
{
	for (i : 0 .. CERTS - 1) {
		require(O7, !has(released, i) || has(logged, i) || in_open_interval(i))
	}
	skip
}
