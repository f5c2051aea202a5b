/* node.pml -- A node: its links, its copy of the state, issuance, the journal
 * and the merge. */

/* The node's copy of the replicated state.  It survives a crash. */
typedef View { byte logged, revoked, blocked, window = WINDOW, complete };
View view[NODES];

/* A record is certificate c, or order o as ORDER_RECORD(o).  It moves through
 * these sets from left to right, and stays in synced while it is in merged. */
#define ORDER_RECORD(o) (CERTS + (o))
typedef Journal { byte signing, written, synced, merged, unanswered, damaged };
Journal journal[NODES];
#define unmerged(n) (journal[n].synced & ~journal[n].merged)
#define journaled_block(n, o) \
	(is_block(o) && has(unmerged(n), ORDER_RECORD(o)))

/* ---- Links ---- */

#if LINKS
byte cut;     /* nodes that reach no other */
byte is_offline;
#define quorum (2 * (has(cut, 0) + has(cut, 1) + has(cut, 2)) < NODES)
#define reaches_log(n) (quorum && !has(cut, n))
#define offline(n) has(is_offline, n)
#define online(n) (reaches_log(n) && !offline(n))
#else
#define quorum true
#define reaches_log(n) true
#define offline(n) true
#define online(n) true
#endif

/* A node applies the log up to its present end.  It may do so while it is cut
 * off: that stands for entries that it receives later, or applies late. */
inline learn(n)
{
	if
	:: n < OFFLINE_ISSUERS && certs < CERTS ->
		view[n].logged = (RENEWALS -> logged : 0);
		view[n].revoked = (RENEWALS -> revoked : 0);
		view[n].blocked = blocked;
		view[n].window = window;
		/* Planted: any contact starts the window anew. */
		view[n].complete =
		    (planted(WINDOW_FROM_CONTACT) -> now : crl[n].complete)
	:: else
	fi;
	when(crl[n].phase == FROZEN, crl[n].phase = ARRIVED)
}

/* Only issuance reads a view.  Clearing them after the last one saves states. */
inline count_certificate()
{
	certs++;
	for (i : 0 .. NODES - 1) {
		when(certs == CERTS,
		    view[i].logged = 0; view[i].revoked = 0; view[i].blocked = 0;
		    view[i].window = 0; view[i].complete = 0)
	}
	skip
}

/* ---- Issuance ---- */

#define may_follow(p) \
	(certs < CERTS && (p == NONE -> RENEWALS < 2 || certs == 0 : \
	    RENEWALS && has(released, p) && alive((p) % CERTS)))

inline sign_certificate(n, p)
{
	cert[certs].issuer = n;
	cert[certs].issued = now;
	cert[certs].not_after = now + TTL;
	cert[certs].parent = p
}

/* As in 1.0: the log judges the request, and the answer follows the commit.
 * Only a selection can tell which node it was. */
inline issue_online(p)
{
	d_step {
		online(n) && (n == 0 || (KINDS & SELECTION)) &&
		    may_follow(p) && !blocked &&
		    (p == NONE || (has(logged, p) && !has(revoked, p))) ->
		sign_certificate(n, p);
		add(logged, certs);
		add(released, certs);
		count_certificate()
	}
}

#define window_is_open(n) (now < view[n].complete + view[n].window)
#define next_update(n) (view[n].complete + CRL_LIFE)
#define knows(n, c) (has(view[n].logged, c) || has(journal[n].synced, c))
#define may_renew(n, p) (knows(n, p) && !has(view[n].revoked, p))

inline issue_offline(p)
{
	d_step {
		offline(n) && n < OFFLINE_ISSUERS && may_follow(p) &&
		    window_is_open(n) && now <= next_update(n) && !view[n].blocked &&
		    !journaled_block(n, 0) && !journaled_block(n, ORDERS - 1) &&
		    (p == NONE || may_renew(n, p)) ->
		sign_certificate(n, p);
		/* Planted: it keeps its whole lifetime, whatever the CRL has left. */
		when(!planted(NO_CUT_AT_CRL),
		    cert[certs].not_after = min(now + TTL, next_update(n)));
		check_window(n, certs);
#if CRASHES
		add(journal[n].signing, certs);
		add(journal[n].unanswered, certs);
#else
		add(journal[n].synced, certs);
		add(released, certs);
#endif
		count_certificate()
	}
}

/* ---- The statement ---- */

/* Planted: each of the three conditions is left out. */
#define may_sign_crl(n) \
	(!has(revoked_issuers, n) && (unmerged(n) == 0 || planted(SIGN_UNMERGED)) && \
	    ((journal[n].signing | journal[n].written) == 0 || \
		planted(SIGN_DURING_REQUEST)) && \
	    (!journal[n].damaged || planted(SIGN_DAMAGED)))

/* ---- Crashes ---- */

/* kept: the records that reached the disk although they were not synced.  The
 * node also forgets how far the merge was. */
inline crash(kept)
{
	d_step {
		journal[n].synced = journal[n].synced | (kept);
		journal[n].signing = 0;
		journal[n].written = 0;
		journal[n].merged = 0;
		journal[n].unanswered = 0
	}
}
#define first_of(set) ((set) & -(set))

active [NODES] proctype node()
{
	byte n = _pid;
	do
	:: d_step { learn(n) }
#if LINKS
	:: d_step { cut = cut ^ BIT(n) }
	:: d_step { !reaches_log(n) -> add(is_offline, n) }
	:: d_step { reaches_log(n) && offline(n) -> learn(n); drop(is_offline, n) }
#endif
	:: issue_online(NONE)
	:: issue_offline(NONE)
#if RENEWALS
	:: issue_online(0)
	:: issue_offline(0)
	:: issue_online(1)
	:: issue_offline(1)
#endif
#if CRL_STEPS
	:: d_step { quorum && n < OFFLINE_ISSUERS -> apply_freeze(n) }
	:: d_step { crl[n].phase == ARRIVED && may_sign_crl(n) -> crl[n].phase = SIGNED }
	:: d_step { crl[n].phase == SIGNED && quorum -> apply_signature(n) }
#else
	:: d_step { reaches_log(n) && may_sign_crl(n) && crl[n].complete < now ->
		apply_freeze(n);
		apply_signature(n);
		learn(n)
	}
#endif
#if CRASHES
	/* Planted: the journal is emptied when only a part of it is merged. */
	:: d_step { journal[n].merged != 0 &&
		    (unmerged(n) == 0 || planted(EMPTY_TOO_EARLY)) ->
		journal[n].synced = 0;
		journal[n].merged = 0
	}
	:: d_step { journal[n].written != 0 ->
		journal[n].synced = journal[n].synced | journal[n].written;
		journal[n].written = 0
	}
	:: crash(0)
	:: crash(first_of(journal[n].written))
	:: crash(journal[n].written)
#endif
#if CRASHES > 1
	:: atomic { journal[n].synced != 0 ->
		crash(0);
		journal[n].synced = 0;
		journal[n].damaged = true
	}
#endif
	od
}

/* ---- The way of one record ---- */

/* A record's entry can be committed at any time after the sync, in any order
 * except that it follows the certificate that it names, and any number of
 * times, also after the journal was emptied.  A lost proposal is a step that
 * is not taken.  The node goes on at any answer, so a refusal breaks O2. */
inline acknowledge(n, record, took_effect)
{
	require(O2, took_effect);
	add(journal[n].merged, record)
}

#define issuer_of(c) cert[c].issuer
#define may_merge(c) \
	(quorum && (has(journal[issuer_of(c)].synced, c) || has(logged, c)) && \
	    (cert[c].parent == NONE || has(logged, cert[c].parent)))

active [CERTS] proctype certificate()
{
	byte c = _pid - NODES;
	do
#if CRASHES
	:: d_step { has(journal[issuer_of(c)].signing, c) ->
		drop(journal[issuer_of(c)].signing, c);
		add(journal[issuer_of(c)].written, c)
	}
	/* Planted: the answer does not wait for the sync. */
	:: d_step { has(journal[issuer_of(c)].unanswered, c) &&
		    (has(journal[issuer_of(c)].synced, c) ||
			(planted(ANSWER_BEFORE_SYNC) &&
			    has(journal[issuer_of(c)].written, c))) ->
		drop(journal[issuer_of(c)].unanswered, c);
		require(O1, has(logged, c) || has(journal[issuer_of(c)].synced, c));
		add(released, c)
	}
	:: d_step { may_merge(c) -> apply_late_certificate(c) }
#endif
	:: d_step { may_merge(c) && has(unmerged(issuer_of(c)), c) &&
		    reaches_log(issuer_of(c)) ->
		apply_late_certificate(c);
		acknowledge(issuer_of(c), c, has(logged, c))
	}
	od
}

#if COPIES
#define may_merge_order(o) \
	(quorum && received != NEVER && \
	    (order[o].kind != SERIAL || has(logged, order[o].target)))

/* Order o at node n.  The node answers the operator after the sync. */
active [COPIES] proctype copy()
{
	byte n = (_pid - NODES - CERTS) % RECEIVERS;
	byte o = (_pid - NODES - CERTS) / RECEIVERS;
	byte received = NEVER, certs_then;
	do
	:: d_step { offline(n) && window_of(n) != 0 && received == NEVER &&
		    order[o].kind != 0 && now <= order[o].expires &&
		    (order[o].kind != SERIAL || has(logged, order[o].target) ||
			has(journal[n].synced, order[o].target)) ->
		add(delivered, o);
		received = (is_timed(o) -> now : 0);
		certs_then = (is_timed(o) -> certs : 0);
		add(journal[n].synced, ORDER_RECORD(o))
	}
	:: d_step { may_merge_order(o) -> apply_late_order(n, o, received, certs_then) }
	:: d_step { may_merge_order(o) && has(unmerged(n), ORDER_RECORD(o)) &&
		    reaches_log(n) ->
		apply_late_order(n, o, received, certs_then);
		acknowledge(n, ORDER_RECORD(o), has(effective, o))
	}
	od
}
#endif
