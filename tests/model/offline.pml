/* offline.pml -- A model of offline issuance: window, journal, merge and
 * revocation.  ADRs 69 and 87 have the mechanism and the invariants, and
 * README.md says what is left out.
 *
 * The log is its replicated state, which an entry changes in one step.  Each
 * process is a loop of such steps, and Spin tries them in every order.
 * Certificates are numbered in the order of issuance, and all belong to one
 * identity.  A set of certificates or of orders is a byte with a bit for each. */
#include "parameters.pml"

#define NONE 7    /* as a certificate: no parent */
#define NEVER 255 /* as a time */
#define BIT(i) (1 << (i))
#define has(set, i) (((set) >> (i)) & 1)
#define add(set, i) set = set | BIT(i)
#define drop(set, i) set = set & ~BIT(i)
#define min(a, b) ((a) < (b) -> (a) : (b))
#define max(a, b) ((a) > (b) -> (a) : (b))
#define when(condition, action) if :: (condition) -> action :: else fi

/* A failed assertion prints the invariant's name. */
hidden byte O1, O2, O3, O4, O7, R3;
#define require(invariant, condition) invariant = (condition); assert(invariant)

/* Scratch, valid within one step. */
hidden int i, j;
hidden byte found;

byte now;

/* ---- What was signed: facts that never change ---- */

typedef Certificate { byte issuer, issued, not_after, parent };
Certificate cert[CERTS];
byte certs; /* how many there are */
#define alive(c) (now <= cert[c].not_after)

/* An operator's signed envelope.  Its number is its nonce.  The target is a
 * serial, or for a selection an issuer or EVERY_ISSUER. */
#define EVERY_ISSUER NODES
typedef Order { byte kind, target, expires };
Order order[ORDERS];
byte delivered;
#define is_block(o) (order[o].kind == BLOCK || order[o].kind == NAMESPACE)
#define is_timed(o) (order[o].kind == SELECTION || order[o].kind == NAMESPACE)
#define selects(o, c) \
	(order[o].target == EVERY_ISSUER || order[o].target == cert[c].issuer)

#include "history.pml"
#include "log.pml"
#include "invariants.pml"
#include "node.pml"

/* ---- Time and the operators ---- */

inline sign_order(what, whom)
{
	d_step {
		(KINDS & what) && order[o].kind == 0 &&
		    (o == 0 || order[o - 1].kind != 0) &&
		    (what != SERIAL || has(released, whom)) ->
		order[o].kind = what;
		order[o].target = whom;
		order[o].expires = now + ORDER_LIFE
	}
}

#if KINDS
/* The same envelope may reach the log and any offline node, at any time until
 * it expires, and more than once. */
active [ORDERS] proctype operator()
{
	byte o = _pid - NODES - CERTS - COPIES;
	do
	:: sign_order(BLOCK, 0)
	:: sign_order(NAMESPACE, EVERY_ISSUER)
	:: sign_order(SERIAL, 0)
	:: sign_order(SERIAL, 1)
	:: sign_order(SELECTION, 1)
	:: sign_order(SELECTION, EVERY_ISSUER)
	:: d_step { quorum && order[o].kind != 0 && now <= order[o].expires &&
		    !has(nonces, o) ->
		add(delivered, o);
		apply_order(o, now, certs, false)
	}
	od
}
#endif

inline set_window(length)
{
	d_step {
		quorum && policy_changes < POLICY_CHANGES && window != length ->
		policy_changes++;
		apply_window(length)
	}
}

/* An order that expires before it reaches anyone is as good as none. */
#define about_to_lapse(o) \
	(order[o].kind != 0 && now == order[o].expires && !has(delivered, o))

active proctype world()
{
	byte policy_changes;
	do
	:: d_step { now < TICKS && !about_to_lapse(0) && !about_to_lapse(ORDERS - 1) ->
		now++;
		history_window();
		prune()
	}
	:: d_step { quorum && blocked -> apply_lift() }
#if ISSUER_REVOCATION
	:: d_step { quorum -> add(revoked_issuers, 0) }
#endif
#if POLICY_CHANGES
	:: set_window(0)
#if WINDOW > 1
	:: set_window(1)
#endif
	:: set_window(WINDOW)
#endif
	od
}

/* Spin runs the last process first, so each state is judged before it is left. */
active proctype judge()
{
	do
	:: d_step {
		check_nothing_is_lost();
		check_revocations();
		check_completeness()
	}
	od
}
