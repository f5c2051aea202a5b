/* log.pml -- The replicated state, and the rules that apply entries to it. */

byte logged, revoked; /* certificates */
bool blocked;
byte lifted_at = NEVER;
byte nonces, applied; /* orders that were seen; those that were not refused */

/* A kept selection: up to when it covers, and when it was logged. */
typedef Selection { byte upto, logged_at };
Selection selection[ORDERS];
byte selections;

/* The policy's window, the longest that was ever lowered, and the last time
 * that one was. */
byte window = WINDOW, window_before, lowered_at;
byte revoked_issuers;

/* A node's CRL.  complete is the freeze time of the last signed one, which is
 * the node's completeness statement. */
#define SETTLED 0
#define FROZEN 1
#define ARRIVED 2 /* the node has applied the freeze */
#define SIGNED 3  /* the signature is proposed */
typedef Crl { byte complete, phase, frozen };
Crl crl[NODES];

/* The longest window that node n may believe to be in force.
 * Planted: every node is taken to know of a lowered window. */
#define window_of(n) \
	(crl[n].complete <= lowered_at && !planted(FORGET_LOWERED) -> \
	    max(window, window_before) : window)

/* ---- Pruning ---- */

/* The oldest statement.  Nonces wait for every node.  Other rows do not wait
 * for one that has no window, or whose issuer is revoked. */
hidden byte row_horizon, nonce_horizon;

inline find_horizons()
{
	row_horizon = now;
	nonce_horizon = now;
	/* Planted: a majority's statements are enough. */
	for (i : 0 .. (planted(IGNORE_THIRD_NODE) -> 1 : NODES - 1)) {
		nonce_horizon = min(nonce_horizon, crl[i].complete);
		when(window_of(i) != 0 && !has(revoked_issuers, i),
		    row_horizon = min(row_horizon, crl[i].complete))
	}
	/* Planted: the rule of 1.0; and the rule for rows. */
	when(planted(NONCE_GOES_AT_EXPIRY), nonce_horizon = now);
	when(planted(NONCE_GOES_WITH_ROWS), nonce_horizon = row_horizon)
}

/* Planted: rows wait for an absent node only as long as a certificate lives. */
#define unneeded(t) \
	((t) < row_horizon || now > (t) + (planted(KEEP_FOR_TTL) -> TTL : CRL_LIFE))

inline prune()
{
#if PRUNING && KINDS
	find_horizons();
	for (i : 0 .. CERTS - 1) {
		/* Planted: the rule of 1.0. */
		when(unneeded(cert[i].not_after) ||
		    (planted(PRUNE_AT_EXPIRY) && !alive(i)), drop(revoked, i))
	}
	when(lifted_at != NEVER && unneeded(lifted_at), lifted_at = NEVER);
	for (i : 0 .. ORDERS - 1) {
		when(has(selections, i) && unneeded(selection[i].logged_at),
		    drop(selections, i);
		    selection[i].upto = 0; selection[i].logged_at = 0);
		when(order[i].expires < nonce_horizon,
		    drop(nonces, i); drop(applied, i))
	}
#endif
	skip
}

/* ---- Operators' entries ---- */

/* As in 1.0, only a revocation by serial writes rows for expired certificates. */
inline revoke_logged(o, at)
{
	taken = 0;
	for (i : 0 .. CERTS - 1) {
		if
		:: order[o].kind == BLOCK -> found = true
		:: order[o].kind == SERIAL ->
			found = (i == order[o].target || has(revoked, cert[i].parent))
		:: order[o].kind == SELECTION ->
			/* Planted: a late selection also takes what came after it. */
			found = (has(taken, cert[i].parent) || (selects(o, i) &&
			    (cert[i].issued <= at || planted(SELECT_AT_MERGE))))
		fi;
		when(found && has(logged, i),
		    add(taken, i);
		    when(alive(i) || order[o].kind == SERIAL, add(revoked, i)))
	}
	skip
}

/* at: when a node received it.  certs_then is for the history only. */
inline apply_order(o, at, certs_then)
{
	add(nonces, o);
	if
	:: order[o].kind == SERIAL && !has(logged, order[o].target) /* refused */
	:: else ->
		add(applied, o);
		history_order(o, at, certs_then);
		when(order[o].kind == BLOCK, blocked = true);
		/* Planted: a late selection is kept as if it were logged on receipt. */
		when(order[o].kind == SELECTION,
		    add(selections, o);
		    selection[o].upto = at;
		    selection[o].logged_at = (planted(PRUNE_BY_RECEIPT) -> at : now));
		revoke_logged(o, at)
	fi
}

inline apply_lift()
{
	blocked = false;
	/* Planted: a lift leaves no trace, as in 1.0. */
	when(!planted(FORGET_LIFTED), lifted_at = now);
	history_lift()
}

inline apply_window(length)
{
	when(length < window,
	    window_before = max(window_before, window); lowered_at = now);
	window = length;
	history_window()
}

/* ---- CRLs ---- */

/* A signature for the freeze before this one will be refused. */
inline apply_freeze(n)
{
	crl[n].phase = FROZEN;
	crl[n].frozen = now
}

inline apply_signature(n)
{
	crl[n].complete = crl[n].frozen;
	crl[n].phase = SETTLED;
	crl[n].frozen = 0;
	prune()
}

/* ---- The merge ---- */

/* Sets found if the state covers the late certificate c. */
inline find_cover(c)
{
	/* Planted: a lifted block also covers what came after the lift. */
	found = (blocked || has(revoked, cert[c].parent) || (lifted_at != NEVER &&
	    (cert[c].issued <= lifted_at || planted(LIFTED_COVERS_ALL))));
	j = c;
	do
	:: j == NONE -> break
	:: else ->
		for (i : 0 .. ORDERS - 1) {
			when(has(selections, i) && selects(i, j) &&
			    cert[j].issued <= selection[i].upto, found = true)
		}
		/* Planted: selections are not tried on grandparents. */
		j = (planted(PARENT_ONLY) && j != c -> NONE : cert[j].parent)
	od;
	skip
}

inline apply_late_certificate(c)
{
	/* Planted: a repeated proposal is applied again. */
	if
	:: (!has(logged, c) || planted(NO_SERIAL_CHECK)) &&
	    window_of(cert[c].issuer) != 0 ->
		require(O2, !has(logged, c));
		add(logged, c);
		find_cover(c);
		/* Planted: an expired one gets no row for its renewals to find. */
		when(found && (alive(c) || !planted(NO_ROW_IF_EXPIRED)), add(revoked, c))
	:: else
	fi
}

inline apply_late_order(n, o, at, certs_then)
{
	/* Planted: the log refused the order earlier, and that counts as known. */
	when(window_of(n) != 0 && order[o].expires >= crl[n].complete &&
	    !has((planted(REFUSAL_SPENDS_NONCE) -> nonces : applied), o),
	    apply_order(o, at, certs_then))
}
