/* crls.pml -- A model of one issuer's CRLs, signed through the log and without
 * a quorum.  ADR 88 has the mechanism and the invariants R1 and R2.
 *
 * The log is the list of its states, so that the issuer's node can lag behind
 * it and lose entries in a crash.  One peer always follows the log.  The node
 * may act as if it were offline at any step.  No certificate expires.  A set of
 * serials has a bit for each. */
#ifndef ENTRIES
#define ENTRIES 5
#endif
#define NUMBERS (ENTRIES + 4)

/* Planted errors, each described where it is used. */
#define ANSWER_BEFORE_CRL 1
#define PUBLISH_BEFORE_SYNC 2
#define NUMBER_AFTER_SIGNED 3
#define SIGN_WHILE_HOLDING 4
#define FORGET_SIGNED_FREEZE 5
#define DROP_BEFORE_DURABLE 6
#define FREEZE_ONLY_REVOKED 7
#define NO_ADOPTION 8
#ifndef PLANT
#define PLANT 0
#endif
#define planted(error) (PLANT == error)

#define when(condition, action) if :: (condition) -> action :: else fi
#define includes(all, some) (((some) & ~(all)) == 0)
#define max(a, b) ((a) > (b) -> (a) : (b))
hidden byte R1, R2, i, rows;
#define require(invariant, condition) invariant = (condition); assert(invariant)

typedef Crl { byte number, serials };
#define set(crl, n, s) crl.number = n; crl.serials = s
#define copy(to, from) set(to, from.number, from.serials)

typedef Replicated { Crl current; Crl frozen; byte revoked, offline };
Replicated after[ENTRIES + 1];
byte last;
#define head after[last]

/* The issuer's node.  It publishes its durable state, and what it holds. */
byte applied, durable, journal, acknowledged, signer_number;
Crl held, saved, proposed;
#define seen after[applied]

Crl carried; /* what the peer holds */

/* ---- The invariants ---- */

byte content[NUMBERS]; /* of each published number, plus one */
byte newest[2];        /* the number that each node has published last */

inline publishes(who, crl)
{
	require(R2, crl.number >= newest[who]);
	newest[who] = crl.number;
	for (i : 0 .. NUMBERS - 1) {
		when(content[i] != 0 && i <= crl.number,
		    require(R2, includes(crl.serials, content[i] - 1)));
		when(content[i] != 0 && i >= crl.number,
		    require(R2, includes(content[i] - 1, crl.serials)))
	}
	content[crl.number] = crl.serials + 1;
	require(R1, who != 0 || includes(crl.serials, acknowledged))
}

inline publish()
{
	if
	:: held.number > after[durable].current.number -> publishes(0, held)
	:: else -> publishes(0, after[durable].current)
	fi;
	if
	:: carried.number > head.current.number -> publishes(1, carried)
	:: else -> publishes(1, head.current)
	fi
}

/* ---- The log ---- */

#define room (last < ENTRIES)

inline append()
{
	last++;
	copy(head.current, after[last - 1].current);
	copy(head.frozen, after[last - 1].frozen);
	head.revoked = after[last - 1].revoked;
	head.offline = after[last - 1].offline
}

inline log_revocation(these)
{
	d_step { room && !includes(head.revoked, these) ->
		append();
		head.revoked = head.revoked | these
	}
}

inline log_offline(crl)
{
	d_step { room && crl.number > head.current.number &&
		    includes(crl.serials, head.current.serials) ->
		append();
		copy(head.current, crl);
		copy(head.frozen, crl);
		head.offline = true;
		publish()
	}
}

/* ---- The node ---- */

#define holds (held.number > seen.current.number)

inline sign_offline()
{
	rows = held.serials | seen.current.serials | seen.revoked | journal;
	/* Planted: a signature that is still on its way is overlooked. */
	i = (planted(NUMBER_AFTER_SIGNED) -> seen.current.number : seen.frozen.number);
	i = max(i, held.number) + 1;
	when(rows != (holds -> held.serials : seen.current.serials) && i > signer_number,
	    set(held, i, rows);
	    signer_number = i;
	    /* Planted: a crash loses the CRL. */
	    when(!planted(PUBLISH_BEFORE_SYNC), copy(saved, held)))
}

inline accept(serial)
{
	d_step { durable == applied && !includes(acknowledged, serial) ->
		journal = journal | serial;
		/* Planted: the rule of 1.1. */
		when(!planted(ANSWER_BEFORE_CRL), sign_offline());
		/* The other planted errors are to be caught by R2 alone. */
		when(PLANT == 0 || planted(ANSWER_BEFORE_CRL),
		    acknowledged = acknowledged | serial);
		publish()
	}
}

active proctype steps()
{
	do
	:: log_revocation(1)
	:: log_revocation(2)
	:: log_offline(held)
	:: log_offline(carried)
	/* Planted: a freeze does not look at the offline CRL before it. */
	:: d_step { room ->
		append();
		set(head.frozen, head.frozen.number + 1, head.revoked |
		    (head.offline && !planted(FREEZE_ONLY_REVOKED) -> head.current.serials : 0))
	}
	:: d_step { room && proposed.number > head.current.number &&
		    proposed.number == head.frozen.number &&
		    proposed.serials == head.frozen.serials ->
		append();
		/* Planted: the serials of a refused revocation get no rows. */
		when(head.offline && !planted(NO_ADOPTION),
		    head.revoked = head.revoked | head.current.serials);
		copy(head.current, proposed);
		head.offline = false;
		publish()
	}
	:: d_step { held.number > carried.number -> copy(carried, held); publish() }
	:: d_step { applied < last -> applied++ }
	:: d_step { durable = applied; publish() }
	/* A crash. */
	:: d_step { applied = durable; signer_number = 0; copy(held, saved); publish() }
	:: d_step { sign_offline(); publish() }
	:: accept(1)
	:: accept(2)
	/* The merge ends, whether the log has applied or refused the journal. */
	:: journal = 0
	/* Planted: an empty journal is enough; and the freeze is not synced. */
	:: d_step { seen.frozen.number > max(seen.current.number, signer_number) &&
		    journal == 0 && (!holds || planted(SIGN_WHILE_HOLDING)) ->
		copy(proposed, seen.frozen);
		signer_number = proposed.number;
		when(!planted(FORGET_SIGNED_FREEZE), durable = applied);
		publish()
	}
	/* Planted: the held CRL goes as soon as its entry is applied. */
	:: d_step { held.number <=
		    after[(planted(DROP_BEFORE_DURABLE) -> applied : durable)].current.number ->
		set(held, 0, 0);
		set(saved, 0, 0);
		publish()
	}
	od
}
