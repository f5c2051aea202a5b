/* restore_keys.pml -- A model of what a restored node takes over from the lost
 * one: its keys, its part of the log's completeness, and its CRL numbers
 * (ADR 108).  It checks V2 to V4.
 *
 * The lost node may go on without a quorum at any time, also after the restore.
 * Its copy of the keys travels late.  Times are ticks. */
#ifndef TICKS
#define TICKS 6
#endif
#define WINDOW 2
#define KEYS 2
#define SEALS 1 /* rotations of the seal key */

/* Planted errors, each described where it is used. */
#define CERTIFY_BEFORE_COPY 1
#define LATE_COPY_WINS 2
#define NO_APPROVAL 3
#define ORDER_NAMES_NO_KEY 4
#define COPY_IN_BACKUP 5
#define NO_GAP 6
#define GAP_ENDS_AT_RESTORE 7
#define NEXT_NUMBER 8
#define NO_CEILING 9
#ifndef PLANT
#define PLANT 0
#endif
#define planted(error) (PLANT == error)

#define when(condition, action) if :: (condition) -> action :: else fi
#define bit(n) (1 << (n))
#define has(set, n) (((set) & bit(n)) != 0)
hidden byte V2, V3, V4, i;
#define require(invariant, condition) invariant = (condition); assert(invariant)

byte now = 1;
bool approved, restored;

/* A copy has so many keys, under that seal key.  Their sum is its revision. */
byte keys = 1, seal, certified = 1;
byte copy_keys = 1, copy_seal;
byte sent_keys[2], sent_seal[2]; /* on their way; no keys: none */
byte confirmed = 1;              /* keys that the survivor is known to have */

/* The node's record is complete up to `stated`, except in the gap after
 * gap_from.  Its journal has the ticks of `journal`. */
byte stated = 1, lost_stated = 1, gap_from, gap_to;
short journal;

/* The log's last frozen CRL, and the numbers that have been signed. */
byte number = 1, frozen_at = 1, lost_number = 1, lost_frozen_at = 1;
int numbers = 2;

/* ---- Keys ---- */

inline send(k) {
	sent_keys[k] = keys;
	sent_seal[k] = seal
}

/* Planted: an older copy replaces a newer one. */
inline receive(k) {
	when(planted(LATE_COPY_WINS) ||
	    sent_keys[k] + sent_seal[k] > copy_keys + copy_seal,
	    copy_keys = sent_keys[k]; copy_seal = sent_seal[k]);
	when(sent_keys[k] > confirmed, confirmed = sent_keys[k]);
	sent_keys[k] = 0;
	sent_seal[k] = 0
}

/* Someone has the seal key, but not the key that an order names.  Planted: the
 * survivor asks for no order; any holder of the order gets the copy; a backup
 * has it. */
#define thief_gets_copy (planted(NO_APPROVAL) || planted(COPY_IN_BACKUP) || \
	(planted(ORDER_NAMES_NO_KEY) && approved))

/* ---- Completeness and CRL numbers ---- */

inline check_complete() {
	for (i : 1 .. stated) {
		require(V4, !has(journal, i) || (i > gap_from && i <= gap_to))
	}
}

inline sign(n) {
	require(V4, !has(numbers, n));
	numbers = numbers | bit(n)
}

/* The signer refuses a number beyond the time, so there is one for each tick. */
#define may_freeze (number < now)

inline freeze() {
	number++;
	frozen_at = now;
	sign(number);
	stated = now
}

/* Planted: the log has no gap, or it ends now, although the lost node's window
 * does not; the heir takes the number after the log's. */
inline restore() {
	restored = true;
	require(V2, copy_keys >= certified);
	gap_from = stated;
	gap_to = (planted(NO_GAP) -> 0 :
	    (planted(GAP_ENDS_AT_RESTORE) -> now : stated + WINDOW));
	when(!planted(NEXT_NUMBER), number = frozen_at)
}

#define in_window (now > lost_stated && now <= lost_stated + WINDOW)

init {
end:	do
	:: d_step { now < TICKS -> now++ }
	:: d_step { !restored && keys < KEYS + 1 -> keys++ }
	:: d_step { !restored && seal < SEALS -> seal++ }
	:: d_step { !restored && sent_keys[0] == 0 -> send(0) }
	:: d_step { !restored && sent_keys[1] == 0 -> send(1) }
	:: d_step { !restored && sent_keys[0] != 0 -> receive(0) }
	:: d_step { !restored && sent_keys[1] != 0 -> receive(1) }
	/* Planted: a key gets an issuer before the survivor has it. */
	:: d_step { !restored && certified < (planted(CERTIFY_BEFORE_COPY) -> keys : confirmed) ->
	    certified++ }
	:: d_step { require(V3, !(thief_gets_copy && copy_seal == seal)) }

	/* With a quorum, the node merges its journal and its offline CRLs. */
	:: d_step { !restored && lost_number < now ->
	    journal = 0; number = lost_number; freeze();
	    lost_stated = now; lost_number = number; lost_frozen_at = now }
	:: d_step { in_window -> journal = journal | bit(now); check_complete(); skip }
	/* Planted: an offline CRL's number may pass the time of the frozen one. */
	:: d_step { in_window && lost_number < (planted(NO_CEILING) -> now : lost_frozen_at) ->
	    lost_number++; sign(lost_number) }

	:: d_step { approved = true }
	:: d_step { approved && !restored && copy_seal == seal -> restore() }
	:: d_step { restored && may_freeze -> freeze(); check_complete(); skip }
	od
}
