/* log.pml -- The replicated state, and the rules that apply entries to it at
 * feature level 8. */

byte logged, revoked; /* certificates */
bool blocked;
byte blocked_since; /* 0 for an identity */
byte lifted_at = NEVER;
byte nonces, applied; /* orders that were seen; those that were not refused */

/* The nodes whose receipts of a timed order are logged, and the time that
 * reaches furthest.  There are none if a quorum applied the order directly. */
typedef Receipts { byte nodes, at };
Receipts receipts[ORDERS];

/* What is kept of a selection, or of a further receipt of a namespace's block. */
typedef Period { byte from, upto, logged_at };
Period period[ORDERS];
byte periods;

/* When a sweep or the merge found a certificate covered that had expired. */
byte swept_at[CERTS] = NEVER;
#define known_covered(c) \
	(c != NONE && (has(revoked, c) || swept_at[(c) % CERTS] != NEVER))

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
		    (planted(PRUNE_AT_EXPIRY) && !alive(i)), drop(revoked, i));
		when(swept_at[i] != NEVER && unneeded(swept_at[i]), swept_at[i] = NEVER)
	}
	when(lifted_at != NEVER && unneeded(lifted_at), lifted_at = NEVER);
	for (i : 0 .. ORDERS - 1) {
		when(has(periods, i) && unneeded(period[i].logged_at),
		    drop(periods, i);
		    period[i].from = 0; period[i].upto = 0; period[i].logged_at = 0);
		when(order[i].expires < nonce_horizon,
		    drop(nonces, i); drop(applied, i);
		    receipts[i].nodes = 0; receipts[i].at = 0)
	}
#endif
	skip
}

/* ---- Operators' entries ---- */

/* As in 1.0, only a revocation by serial writes rows for expired certificates. */
inline revoke_logged(o)
{
	for (i : 0 .. CERTS - 1) {
		when(has(logged, i) && (order[o].kind != SERIAL -> alive(i) :
		    i == order[o].target || has(revoked, cert[i].parent)), add(revoked, i))
	}
	skip
}

#define in_period(o, c, first, last) \
	(selects(o, c) && first <= cert[c].issued && cert[c].issued <= last)

inline sweep(o, first, last)
{
	for (i : 0 .. CERTS - 1) {
		/* Planted: an expired one leaves nothing for its renewals to find. */
		when(has(logged, i) &&
		    (in_period(o, i, first, last) || known_covered(cert[i].parent)),
		    when(alive(i), add(revoked, i));
		    when(!alive(i) && !planted(FORGET_EXPIRED), swept_at[i] = now))
	}
	skip
}

inline keep_period(o, first, last)
{
	add(periods, o);
	period[o].from = first;
	period[o].upto = last;
	period[o].logged_at = now
}

/* when_received and certs_then: its moment.  The latter is for the history only. */
inline apply_order(o, when_received, certs_then, late)
{
	add(nonces, o);
	if
	:: order[o].kind == SERIAL && !has(logged, order[o].target) /* refused */
	:: else ->
		add(applied, o);
		history_order(o, when_received, certs_then, late);
		when(is_block(o), blocked = true);
		when(order[o].kind == SELECTION, keep_period(o, 0, when_received));
		if
		:: order[o].kind == NAMESPACE ->
			blocked_since = when_received;
			/* Planted: the rule of level 7. */
			when(late && !planted(NO_SWEEP), sweep(o, when_received, NEVER))
		:: order[o].kind == SELECTION && (late || order[o].target != EVERY_ISSUER) ->
			/* Planted: a late selection also takes what came after it. */
			j = (planted(SELECT_AT_MERGE) -> now : when_received);
			sweep(o, 0, j)
		:: else -> revoke_logged(o)
		fi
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
	found = (known_covered(cert[c].parent) ||
	    (cert[c].issued >= blocked_since && (blocked || (lifted_at != NEVER &&
		(cert[c].issued <= lifted_at || planted(LIFTED_COVERS_ALL))))));
	for (i : 0 .. ORDERS - 1) {
		when(has(periods, i) && in_period(i, c, period[i].from, period[i].upto),
		    found = true)
	}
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
		when(found && alive(c), add(revoked, c));
		when(found && !alive(c) && !planted(NO_ROW_IF_EXPIRED), swept_at[c] = now)
	:: else
	fi
}

/* A receipt in the same tick may reach further too. */
inline widen(o, to)
{
	when((order[o].kind == SELECTION -> to >= receipts[o].at : to <= receipts[o].at),
	    j = receipts[o].at;
	    when(order[o].kind == SELECTION, keep_period(o, 0, to); sweep(o, 0, to));
	    when(order[o].kind == NAMESPACE, keep_period(o, to, j); sweep(o, to, j));
	    receipts[o].at = to;
	    /* Planted: the receipt is applied like the first. */
	    when(planted(RECEIPT_BLOCKS_AGAIN), blocked = true))
}

inline take_receipt(n, o, received, certs_then)
{
	if
	/* Planted: the log refused the order earlier, and that counts as known. */
	:: !has((planted(REFUSAL_SPENDS_NONCE) -> nonces : applied), o) ->
		apply_order(o, received, certs_then, true);
		when(is_timed(o), add(receipts[o].nodes, n); receipts[o].at = received)
	/* Planted: the rule of level 7. */
	:: receipts[o].nodes != 0 && !has(receipts[o].nodes, n) &&
	    !planted(FIRST_RECEIPT_ONLY) ->
		add(receipts[o].nodes, n);
		widen(o, received)
	:: else
	fi
}

inline apply_late_order(n, o, received, certs_then)
{
	when(window_of(n) != 0 && order[o].expires >= crl[n].complete,
	    take_receipt(n, o, received, certs_then));
	history_receipt(o, received, certs_then);
	check_receipt()
}
