/* lies.c -- what a member can say to raft and to the node loop. */
#include "traitor.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"

#define YEAR_2100_MS 4102444800000ULL
#define FLOOD 200 /* proposals each time */
#define PARTS 100000
#define STRANGERS 100
#define FRAME_LEN (17U << 20)

/* As the leader of the next term, and as a second one of this. */
enum code lie_commit(struct traitor *t, struct err *e)
{
	struct wire_mesh w = {.kind = WIRE_RAFT,
	    .u.raft = {.type = RAFT_MSG_HEARTBEAT,
		.term = t->term + 1 - t->calls % 2,
		.commit = 1ULL << 40}};

	(void)e;
	traitor_tell_all(t, &w);
	return E_OK;
}

enum code lie_heads(struct traitor *t, struct err *e)
{
	struct ca_signed_head s[4];
	struct wire_mesh w = {.kind = WIRE_STATUS,
	    .u.status = {.applied = t->commit,
		.time_ms = clock_unix_ms(),
		.heads = s,
		.heads_n = 4}};

	(void)e;
	if (t->head.by_n == 0)
		return E_OK; /* none was heard of yet */
	for (size_t i = 0; i < 4; i++) {
		s[i] = (struct ca_signed_head){.head = t->head.head, .by_n = 1};
		s[i].head.index += i;
		s[i].head.root[0] ^= 1;
		s[i].by[0].node = t->self;
	}
	traitor_tell_all(t, &w);
	return E_OK;
}

/* An entry that decodes, and that apply takes or refuses: its time is what
 * counts. */
static enum code stamped(
    struct buf *out, uint64_t time_ms, const struct traitor *t, struct err *e)
{
	return wire_mark_encode(out, time_ms, t->self, 1, e);
}

enum code lie_future(struct traitor *t, struct err *e)
{
	struct raft_entry entry = {.term = t->term + 1, .index = t->last + 1};
	struct wire_mesh w = {.kind = WIRE_RAFT,
	    .u.raft = {.type = RAFT_MSG_APP,
		.term = t->term + 1,
		.index = t->last,
		.log_term = t->last_term,
		.commit = t->last + 1,
		.entries = &entry,
		.entries_n = 1}};
	struct buf b;
	enum code rc;

	buf_init(&b);
	rc = stamped(&b, YEAR_2100_MS, t, e);
	entry.data = (struct raft_span){b.p, b.len};
	if (rc == E_OK)
		traitor_tell_all(t, &w);
	buf_free(&b);
	return rc;
}

void traitor_propose(struct traitor *t, struct raft_entry *entries, size_t n)
{
	struct wire_mesh w = {.kind = WIRE_RAFT,
	    .u.raft = {.type = RAFT_MSG_PROP,
		.from = t->self,
		.to = t->leader,
		.entries = entries,
		.entries_n = n}};

	traitor_tell(t, t->leader, &w);
}

enum code lie_learners(struct traitor *t, struct err *e)
{
	struct raft_conf_change c = {0};
	uint8_t bytes[RAFT_CONF_CHANGE_MAX];
	struct raft_entry entry = {.type = RAFT_ENTRY_CONF_CHANGE};

	(void)e;
	for (size_t i = 0; i < t->datadir.peers_n; i++)
		if (t->datadir.peers[i].id != t->self)
			c.changes[c.n++] = (struct raft_change){
			    RAFT_ADD_LEARNER, t->datadir.peers[i].id};
	entry.data =
	    (struct raft_span){bytes, raft_conf_change_encode(&c, bytes)};
	traitor_propose(t, &entry, 1);
	return E_OK;
}

enum code lie_flood(struct traitor *t, struct err *e)
{
	struct raft_entry entries[FLOOD];
	struct buf b;
	enum code rc;

	buf_init(&b);
	rc = stamped(&b, clock_unix_ms(), t, e);
	for (size_t i = 0; i < FLOOD; i++)
		entries[i] = (struct raft_entry){.data = {b.p, b.len}};
	for (int i = 0; rc == E_OK && i < 20; i++)
		traitor_propose(t, entries, FLOOD);
	buf_free(&b);
	return rc;
}

/* A status with heads to verify, that the log was lost, that it is refused, and
 * a message of very many parts. */
enum code lie_work(struct traitor *t, struct err *e)
{
	static struct raft_entry parts[PARTS];
	struct ca_signed_head s[WIRE_HEADS_MAX];
	struct wire_mesh status = {.kind = WIRE_STATUS,
	    .u.status = {.applied = t->commit,
		.time_ms = clock_unix_ms(),
		.heads = s,
		.heads_n = WIRE_HEADS_MAX}};
	struct wire_mesh answer = {.kind = WIRE_RAFT,
	    .u.raft = {.type = RAFT_MSG_APP_RESP, .term = t->term}};
	struct wire_mesh many = {.kind = WIRE_RAFT,
	    .u.raft = {.type = RAFT_MSG_APP,
		.term = t->term,
		.entries = parts,
		.entries_n = PARTS}};
	uint64_t until = clock_mono_ms() + TRAITOR_EVERY_MS;

	(void)e;
	for (size_t i = 0; i < WIRE_HEADS_MAX; i++) {
		s[i] = (struct ca_signed_head){.head = t->head.head, .by_n = 1};
		s[i].head.root[0] ^= 1;
		s[i].by[0].node = t->self;
		memset(s[i].by[0].sig, 7, sizeof(s[i].by[0].sig));
	}
	while (clock_mono_ms() < until) {
		for (int i = 0; i < 30; i++) {
			status.u.status.repair = traitor_random(t);
			answer.u.raft.reject = i % 2 == 0;
			traitor_tell_all(t, &status);
			traitor_tell_all(t, &answer);
		}
		traitor_tell_all(t, &many);
		usleep(500); /* there is room again */
	}
	return E_OK;
}

static enum code send_snapshot(struct traitor *t, bool whole, struct err *e)
{
	struct held_stream s = {0};
	struct wire_mesh w = {.kind = WIRE_RAFT,
	    .u.raft = {.type = RAFT_MSG_HEARTBEAT,
		.from = t->self,
		.to = t->leader,
		.term = t->term + 1}};
	enum code rc = held_open(t, e);

	if (rc != E_OK)
		return rc;
	traitor_tell(t, t->leader, &w); /* of nobody else is one taken */
	held_begin(t, &s, t->leader, t->term + 1, UINT64_MAX - 2);
	while (held_next(&s, &w)) {
		traitor_tell(t, t->leader, &w);
		if (w.u.chunk.last || !whole)
			break;
	}
	free(s.rows);
	return E_OK;
}

/* Where that is installed nothing can be appended, and no start helps. */
enum code lie_snapshot(struct traitor *t, struct err *e)
{
	return send_snapshot(t, true, e);
}

/* Who waits for the rest is not ready. */
enum code lie_unfinished(struct traitor *t, struct err *e)
{
	return send_snapshot(t, false, e);
}

/* ---- Without a key ---- */

static int dial(const char *address)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	char host[300], *colon;
	struct addrinfo *a = NULL;
	int fd;

	snprintf(host, sizeof(host), "%s", address);
	colon = strrchr(host, ':');
	if (colon == NULL)
		return -1;
	*colon = '\0';
	if (getaddrinfo(host, colon + 1, &hints, &a) != 0)
		return -1;
	fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd >= 0 && connect(fd, a->ai_addr, a->ai_addrlen) != 0) {
		close(fd);
		fd = -1;
	}
	freeaddrinfo(a);
	return fd;
}

/* All of a frame but its last byte, as far as the peer takes it. */
static size_t begin_frame(int fd)
{
	static const uint8_t push[8] = {0, 'S', 'P', 0, 0, 0x50, 0, 0};
	static uint8_t some[1 << 16];
	const struct timeval limit = {.tv_sec = 1};
	uint8_t len[8];
	size_t sent = 0;

	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
	put_u64be(len, FRAME_LEN);
	if (send(fd, push, 8, MSG_NOSIGNAL) != 8 ||
	    send(fd, len, 8, MSG_NOSIGNAL) != 8)
		return 0;
	while (sent + sizeof(some) < FRAME_LEN) {
		ssize_t n = send(fd, some, sizeof(some), MSG_NOSIGNAL);

		if (n <= 0)
			break;
		sent += (size_t)n;
	}
	return sent;
}

/* Once: they stay until the traitor ends. */
enum code lie_frames(struct traitor *t, struct err *e)
{
	(void)e;
	for (size_t i = 0; t->calls == 0 && i < t->datadir.peers_n; i++)
		for (int k = 0; k < STRANGERS; k++) {
			int fd = t->datadir.peers[i].id == t->self
				     ? -1
				     : dial(t->datadir.peers[i].mesh_address);

			if (fd >= 0 && begin_frame(fd) > 0)
				t->told++;
		}
	return E_OK;
}
