/* deny.pml -- A model of one identity's deny rule, in a policy that two nodes
 * and the command write.  ADR 89 has the mechanism, and ADR 88 R1 and R4.
 *
 * Node 1 has the only issuer, certificate and journal, and may act as if it were
 * offline at any step.  A CRL is frozen and signed in one entry.  Nothing
 * expires.  A plan that was made from an old version of the policy cannot be
 * written, so every plan reads the current one. */
#ifndef ENTRIES
#define ENTRIES 5
#endif
#ifndef WINDOW
#define WINDOW 1 /* 0: there is no offline window */
#endif

/* Planted errors, each described where it is used. */
#define RULE_WAITS_FOR_LOG 1
#define REMOVE_UNCONFIRMED 2
#define REMOVE_UNMERGED 3
#define REMOVE_UNPUBLISHED 4
#define REMOVE_JOURNALED 5
#define WRITE_ANY_VERSION 6
#define ONLY_LATER_REVOCATIONS 7
#define INDEX_OF_ANY_NODE 8
#ifndef PLANT
#define PLANT 0
#endif
#define planted(error) (PLANT == error)

#define when(condition, action) if :: (condition) -> action :: else fi
#define max(a, b) ((a) > (b) -> (a) : (b))
#define NEVER 255 /* as an index */
hidden byte R1, R4, unsure;
#define require(invariant, condition) invariant = (condition); assert(invariant)

/* ---- The log ---- */

/* All but blocked are indexes.  revoked and lifted are struct deny_history. */
typedef Replicated { byte applied, blocked, revoked, lifted, dirty, content };
Replicated head, view[2];
byte published; /* every node publishes the CRLs up to this index */
byte journaled; /* 0, or what node 1 had applied when it journaled a block */

#define UNISSUED 0
#define IN_JOURNAL 1
#define LOGGED 2
#define REVOKED 3
byte cert;
bool covered;
byte listed_at = NEVER;
bool promised; /* a writer is done with a block that is only journaled */

#define room (head.applied < ENTRIES + 1)

inline revoke()
{
	when(cert == LOGGED, cert = REVOKED; head.dirty = head.applied)
}

inline log_block()
{
	head.applied++;
	head.blocked = true;
	head.revoked = head.applied;
	head.lifted = 0;
	covered = (cert != UNISSUED);
	revoke()
}

/* ---- A node's ledger: deny_lift.c and deny_ledger.c ---- */

bool needless[2];

#define touched(v) (v.dirty >= v.revoked)
/* Planted: a node that may have a journal is not waited for. */
#define is_needed(v) \
	(v.content < v.revoked && ((WINDOW && !planted(REMOVE_UNMERGED)) || \
	    (touched(v) && v.dirty <= v.lifted)))
/* Planted: what was revoked before the last block does not count; and a
 * signature is enough. */
#define is_kept(v) \
	((touched(v) || !planted(ONLY_LATER_REVOCATIONS)) && (v.dirty > v.content || \
	    (v.content > published && !planted(REMOVE_UNPUBLISHED))))
#define must_stand(v) (v.blocked || (v.lifted != 0 && is_needed(v)))
#define merged(v) (WINDOW -> v.content : NEVER)

inline learn(n)
{
	when(view[n].revoked != head.revoked, needless[n] = false);
	view[n].applied = head.applied;
	view[n].blocked = head.blocked;
	view[n].revoked = head.revoked;
	view[n].lifted = head.lifted;
	view[n].dirty = head.dirty;
	view[n].content = head.content;
	needless[n] = !is_needed(head) && (needless[n] || !is_kept(head))
}

/* ---- The policy: deny_policy.c ---- */

typedef Policy { byte rule, removed_at, journaled_at };
Policy policy;
hidden Policy next;
#define copy(to, from) \
	to.rule = from.rule; to.removed_at = from.removed_at; \
	to.journaled_at = from.journaled_at

/* Node 0's write can be on its way for any time, with one assumption: if it
 * replaces the command's NEVER, it arrives before the next CRL.  Otherwise it
 * could hide a block that is journaled after that CRL and finds its rule there. */
Policy sent;
bool sending;
#define lowering (sending && sent.journaled_at < policy.journaled_at)

inline end_sending()
{
	sending = false;
	sent.rule = 0; sent.removed_at = 0; sent.journaled_at = 0
}

#define changes \
	(next.rule != policy.rule || next.removed_at != policy.removed_at || \
	    next.journaled_at != policy.journaled_at)

inline write()
{
	/* Planted: a write names no resourceVersion. */
	when(changes && !planted(WRITE_ANY_VERSION), end_sending());
	copy(policy, next);
	require(R4, policy.rule || !promised)
}

inline limit(index, n, confirmed)
{
	when(index > view[n].applied && confirmed, index = view[n].applied);
	unsure = unsure || index > view[n].applied
}

#define accepted(n) (n == 1 && journaled != 0)

inline plan(n, confirmed)
{
	when(confirmed, learn(n));
	copy(next, policy);
	unsure = false;
	limit(next.removed_at, n, confirmed);
	limit(next.journaled_at, n, confirmed);
	when(accepted(n), next.journaled_at = max(next.journaled_at, journaled));
	/* Planted: no quorum is asked; and the annotation is ignored. */
	when(next.rule && view[n].lifted != 0 && needless[n] && !accepted(n) &&
	    !unsure && (confirmed || planted(REMOVE_UNCONFIRMED)) &&
	    (next.journaled_at < merged(view[n]) || planted(REMOVE_JOURNALED)),
	    next.rule = false; next.removed_at = view[n].applied);
	/* Planted: only logged blocks get rules. */
	when((accepted(n) && !planted(RULE_WAITS_FOR_LOG)) ||
	    (must_stand(view[n]) && next.removed_at <= view[n].applied),
	    next.rule = true);
	check_plan(n, confirmed)
}

/* A removal is judged when it is planned.  If a new block is logged before it
 * arrives, the next plan of any node that knows the block restores the rule. */
inline check_plan(n, confirmed)
{
	require(R1, next.rule || !accepted(n));
	when(policy.rule && !next.rule,
	    require(R4, !head.blocked && (!covered || listed_at <= published)));
	when(head.blocked && view[n].revoked == head.revoked, require(R4, next.rule));
	/* And it does go in the end. */
	when(confirmed && !head.blocked && journaled == 0 &&
	    head.content == head.applied && published == head.applied &&
	    policy.journaled_at < head.applied, require(R4, !next.rule))
}

active proctype steps()
{
	d_step { head.applied = 1; head.content = 1; published = 1; learn(0); learn(1) }
	do
	:: d_step { room -> log_block() }
	:: d_step { room && head.blocked ->
		head.applied++;
		head.blocked = false;
		head.lifted = head.applied;
		covered = (cert != UNISSUED)
	}
	:: d_step { cert == UNISSUED && !head.blocked -> cert = LOGGED }
	/* A revocation by serial, of this certificate or of another identity's. */
	:: d_step { room && cert == LOGGED -> head.applied++; revoke() }
	:: d_step { room -> head.applied++; head.dirty = head.applied }
	:: d_step { room && journaled == 0 && cert != IN_JOURNAL && !lowering ->
		head.applied++;
		head.content = head.applied;
		when(cert == REVOKED && listed_at == NEVER, listed_at = head.applied);
		learn(1)
	}
	:: d_step { published < head.content -> published = head.content }
	:: d_step { learn(0) }
	:: d_step { learn(1) }
	:: d_step { plan(0, false); when(changes, copy(sent, next); sending = true) }
	:: d_step { plan(0, true); when(changes, copy(sent, next); sending = true) }
	:: d_step { sending -> copy(next, sent); end_sending(); write() }
	:: d_step { plan(1, false); write(); promised = accepted(1) }
	:: d_step { plan(1, true); write(); promised = accepted(1) }
#if WINDOW
	:: d_step { cert == UNISSUED && !view[1].blocked && journaled == 0 ->
		cert = IN_JOURNAL;
		covered = head.blocked
	}
	:: d_step { room && cert == IN_JOURNAL ->
		head.applied++;
		cert = LOGGED;
		when(covered, revoke())
	}
	:: d_step { journaled == 0 -> journaled = view[1].applied }
	:: d_step { room && journaled != 0 ->
		log_block();
		learn(1);
		journaled = 0;
		promised = false
	}
	/* The command with --kube-context.  Planted: it gives the index of a node
	 * that has not journaled the block. */
	:: d_step { journaled != 0 ->
		copy(next, policy);
		next.rule = true;
		next.journaled_at = max(next.journaled_at,
		    (planted(INDEX_OF_ANY_NODE) -> view[0].applied : NEVER));
		write();
		promised = true
	}
#endif
	od
}
