/* traitor.h -- one member of a real mesh that lies.
 *
 * It holds a stopped node's data directory, listens where that node listened,
 * and speaks with its key.  It follows what honest nodes tell it, so that its
 * lies fit: term, leader, the end of the log, heads.
 *
 * To add a lie: write `enum code lie_NAME(struct traitor *t, struct err *e)` in
 * a file of this folder (lies.c, or one of your own: all are linked), and give
 * it a row in TRAITOR_LIES.  It is called every TRAITOR_EVERY_MS until the time
 * is up, with what was heard up to date; it tells lies with traitor_tell and
 * traitor_tell_all, and counts nothing itself.  Its script is in
 * tests/e2e/attacks/traitor.sh: what honest nodes must do all the same.
 *
 * random.c has the lies that nobody thought of. */
#ifndef TESTS_TRAITOR_TRAITOR_H
#define TESTS_TRAITOR_TRAITOR_H

#include "datadir/datadir.h"
#include "mesh/mesh.h"
#include "store/store.h"
#include "wire/wire.h"

#define TRAITOR_EVERY_MS 100
/* Kinds of messages: raft's types, and behind them enum wire_mesh_kind. */
#define TRAITOR_KINDS (RAFT_MSG_TYPES + WIRE_ACK + 1)

/* X(name, what it tells) */
#define TRAITOR_LIES(X)                                                        \
	X(commit, "heartbeats that commit what no log holds")                  \
	X(heads, "four invented heads of the log in one status")               \
	X(future,                                                              \
	    "as a leader that nobody elected, an entry of the year 2100")      \
	X(learners, "to the leader, a change that makes the others learners")  \
	X(lead, "that it leads, and commits nothing")                          \
	X(flood, "to the leader, proposals without end")                       \
	X(records, "to the leader, records that its signer did not sign")      \
	X(work, "whatever takes others longer than itself, without end")       \
	X(frames, "as nobody, 100 connections, each with an unfinished frame") \
	X(snapshot, "as a leader, its state as of the last index there is")    \
	X(unfinished, "the beginning of that, and never the rest")             \
	X(random, "what a member could say now, changed at random")            \
	X(forks, "the same, and what makes honest logs differ")

struct traitor {
	const char *dir;
	struct datadir datadir;
	struct mesh *mesh;
	uint64_t self;
	/* as heard */
	raft_term term;
	raft_id leader;
	raft_index last; /* of the leader's log, */
	raft_term last_term;
	raft_index commit;
	struct ca_signed_head head;      /* the newest, with all signatures */
	struct buf heard[TRAITOR_KINDS]; /* the last of each kind */
	/* the lie's own */
	uint64_t calls, told, refused;
	uint64_t told_of[TRAITOR_KINDS];
	uint64_t rng; /* of the lies at random: the seed */
};

/* Seal and send; what does not get away is counted. */
void traitor_tell(struct traitor *t, uint64_t to, const struct wire_mesh *w);
/* The same to each peer; from and to of raft's messages are filled in. */
void traitor_tell_all(struct traitor *t, struct wire_mesh *w);
/* To the leader. */
void traitor_propose(struct traitor *t, struct raft_entry *entries, size_t n);

/* ---- held.c: what this member's node holds ---- */

enum code held_open(struct traitor *t, struct err *e); /* once is enough */
void held_close(void);
/* An entry of its log, to free(); NULL: it cannot be read. */
struct raft_entry *held_entry(struct traitor *t);
/* An issuer of its state; out borrows until held_close. */
enum code held_issuer(
    const uint8_t *key_id, struct pki_issuer *out, struct err *e);

struct held_stream { /* its state on the way to somebody; or all zero */
	uint64_t id, seq;
	struct store_snapshot_pos pos;
	struct raft_message message;
	struct raft_snapshot snapshot;
	struct ca_signed_head head;
	struct wire_row *rows;
};
/* A snapshot of that index, whatever it is really of. */
void held_begin(struct traitor *t, struct held_stream *s, uint64_t to,
    raft_term term, raft_index index);
/* Its next chunk, which borrows from s until the next call.  After the last one
 * come more last ones.  False: it cannot be read. */
bool held_next(struct held_stream *s, struct wire_mesh *w);

/* ---- change.c, random.c ---- */

uint64_t traitor_random(struct traitor *t);
uint64_t traitor_below(struct traitor *t, uint64_t n); /* n > 0 */

/* Append the message, any of protobuf's, with something in it changed. */
void traitor_change(struct traitor *t, struct buf *out, struct span message);
/* Append the log entry as if it were this member's own, of now. */
void traitor_stamp(
    const struct traitor *t, struct buf *out, struct span entry, uint64_t now);

#define X(name, what) enum code lie_##name(struct traitor *t, struct err *e);
TRAITOR_LIES(X)
#undef X

#endif
