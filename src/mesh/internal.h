/* internal.h -- what the files of the mesh share.
 *
 * The owner is the thread that calls mesh.h.  It alone writes peers and links,
 * under mesh.sending, which a thread also holds while it sends.  mesh.lock guards what the receiver threads and nng's
 * callbacks touch: it is held for short copies only, and never across a call
 * into nng, whose own locks may be held when a callback asks for it. */
#ifndef QUORATE_MESH_INTERNAL_H
#define QUORATE_MESH_INTERNAL_H

#include <nng/nng.h>
#include <pthread.h>

#include "base/limits.h"
#include "mesh/mesh.h"
#include "mesh/route.h"
#include "mesh/seal.h"
#include "mesh/window.h"

struct link;

/* How a PUSH and a PULL socket begin: NUL S P, version 0, protocol, reserved.
 */
static const uint8_t greeting_push[8] = {0, 'S', 'P', 0, 0, 0x50, 0, 0};
static const uint8_t greeting_pull[8] = {0, 'S', 'P', 0, 0, 0x51, 0, 0};

/* One message on its way: its length (64 bits), then its bytes. */
struct frame {
	uint8_t *p;
	size_t len;
};

#define MESH_URL_ROOM (MESH_ADDRESS_MAX + sizeof("tcp://:65535"))

enum lane_step { LANE_DIAL, LANE_GREET, LANE_HEAR, LANE_SLEEP };

/* The sending end of a pipeline: one TCP connection to a PULL listener, dialled
 * again whenever it breaks.  (nng 1.5.2's own PUSH socket writes into freed
 * memory when a connection breaks under load, nng #1653, and cannot bound the
 * time of a dial: so this end stands on nng_stream.)
 *
 * `work` makes the connection; then `in` waits for its end and `out` writes.
 * The stream is freed, and work takes over again, when neither flag is set. */
struct lane {
	struct link *link;
	enum mesh_channel channel;
	size_t room; /* frames in the queue */
	nng_stream_dialer *dialer, *abandoned; /* either may be NULL */
	/* `work` is three in turn.  A time-out that meets the end of its step
	 * still calls that step's way to cancel, which wrecks what the same aio
	 * does next in another part of nng. */
	nng_aio *sleep, *dial, *greet, *out, *in;
	/* work's, while nobody sends or receives: */
	enum lane_step step;
	struct route route;
	char url[MESH_URL_ROOM]; /* the dialer's */
	char logged[MESH_FAULT_ROOM];
	uint64_t logged_ms;
	bool brief; /* the last connection ended as one to a wrong node does */
	uint64_t backoff;
	uint8_t greeting[8], stray[8];
	size_t greeted;
	nng_stream *stream;
	/* whoever set sending: */
	struct frame current;
	size_t done;
	/* under mesh.lock: */
	bool up, sending, receiving, closing;
	bool fell; /* it broke, and has not been dialled with an answer since */
	bool told_down, told_gone, told_up; /* wait for mesh_receive */
	uint64_t up_ms;
	uint64_t busy_until_ms; /* a long frame may still be on its way */
	char fault[MESH_FAULT_ROOM];
	char reached[MESH_REACHED_ROOM];
	bool doubted; /* fault is about a connection that did not last */
	bool shown; /* our key, since it is up */
	struct frame queue[MESH_SEND_MESSAGES];
	size_t head, count;
};

/* Our way to a peer. */
struct link {
	struct link *next;
	struct mesh *mesh;
	uint64_t peer;
	bool former; /* constant: one lane, slow dials, no events */
	char address[MESH_ADDRESS_MAX + 1];
	struct lane lanes[MESH_CHANNELS];
};

struct peer {
	uint64_t id;
	uint8_t public[MESH_KEY_LEN];
	struct seal_keys keys;
	struct link *link; /* NULL: not dialled */
	bool former;
	uint64_t heard_ms;
	struct mesh_note note;
	struct twins twins;
	struct window windows[MESH_CHANNELS];
	struct queued {
		size_t count, bytes;
	} queued[MESH_CHANNELS]; /* of its messages, not taken yet */
};

struct item {
	struct item *next;
	uint64_t peer;
	struct buf payload;
};

/* Of each channel: those who have not shown a peer's key yet, and all. */
#define MESH_CONNS_MAX (LIMIT_MESH_STRANGERS + MESH_PEERS_MAX)

struct conn {
	int fd;            /* -1: closed in this round */
	uint64_t peer;     /* whose key it showed; 0: a stranger */
	uint64_t until_ms; /* it ends then; 0: never */
	uint8_t host[16];  /* where it comes from */
	bool greeted;
	uint8_t head[8]; /* the greeting, then each frame's length */
	uint8_t *frame;  /* NULL: its length is not here yet */
	size_t frame_len, got;
};

/* A listener, its thread, and what it received; the queue is under
 * mesh.lock, the rest is the thread's. */
struct inlet {
	struct mesh *mesh;
	enum mesh_channel channel;
	int listen_fd, quit_fd;
	bool running;
	pthread_t thread;
	size_t frame_max;
	struct conn conns[MESH_CONNS_MAX];
	size_t conns_n;
	struct item *first, **last;
	size_t count, bytes;
};

struct mesh {
	pthread_mutex_t sending; /* taken before lock */
	pthread_mutex_t lock;
	int event_fd;
	struct seal_self self;  /* constant */
	uint64_t self_id, boot; /* constant */
	size_t payload_max[MESH_CHANNELS], queue_count, queue_bytes;
	struct link *links; /* the owner's */
	uint64_t counter;   /* under sending */
	struct inlet inlets[MESH_CHANNELS];
	/* under lock; the owner reads peers without: */
	struct peer *peers[MESH_PEERS_MAX];
	size_t peers_n;
	bool signalled, link_events;
	struct mesh_stats stats;
	uint64_t reject_logged_ms, reject_unlogged;
};

/* Make the eventfd readable; with the lock held. */
void mesh_signal(struct mesh *m);
struct peer *mesh_peer_find(const struct mesh *m, uint64_t id);
/* "nng: <what>: <reason>" as an error of ours. */
enum code mesh_nng_error(struct err *e, int rv, const char *what);

/* ---- link.c: the owner's thread ---- */

/* E_INVAL: not a host and a port below 65535. */
enum code mesh_address_check(struct span address, struct err *e) MUST_CHECK;
enum code mesh_link_open(struct mesh *m, uint64_t peer, struct span address,
    bool former, struct link **out, struct err *e) MUST_CHECK;
void mesh_link_close(struct link *l); /* NULL is fine */
void mesh_lane_hurry(struct lane *lane);
/* Why it does not work, or "".  With the lock held. */
const char *mesh_lane_fault(const struct lane *lane);
/* Send one frame, or free it.  heard_ms: when the peer was heard last. */
enum code mesh_lane_send(
    struct lane *lane, struct frame f, uint64_t heard_ms) MUST_CHECK;

/* ---- inlet.c ---- */

enum code mesh_inlet_open(struct inlet *in, const char *ip, uint16_t port,
    size_t payload_max, struct err *e) MUST_CHECK;
enum code mesh_inlet_start(struct inlet *in, struct err *e) MUST_CHECK;
/* Close, join, free what waits. */
void mesh_inlet_stop(struct inlet *in);

/* ---- receive.c: the inlets' threads ---- */

/* Open a frame and queue it.  The peer whose key it shows; 0: nobody's, a
 * former peer's, or what was heard before.  *boot: of its process. */
uint64_t mesh_open(struct inlet *in, struct span sealed, uint64_t *boot);
/* A new connection has shown that peer's key. */
void mesh_connected(
    struct mesh *m, uint64_t peer, uint64_t boot, const char *host);
bool mesh_knows(struct mesh *m, uint64_t peer);
/* Count it, and say so now and then. */
void mesh_reject(struct mesh *m, uint64_t claimed, const char *why);
void mesh_drop_received(struct inlet *in);

#endif
