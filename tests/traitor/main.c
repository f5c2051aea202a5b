/* quorate-traitor: a member that lies, for tests; not installed.
 *
 *	usage: quorate-traitor --data DIR [--seconds N] [--seed N] LIE
 *
 * DIR is of a stopped node.  Prints what it did as one JSON line.  Exit status:
 * 0 it lied; 1 it could not; 2 usage.  traitor.h says how to add a lie. */
#include "traitor.h"

#include <getopt.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"

#define MEET_MS 10000 /* until a leader is heard */

static const struct lie {
	const char *name, *what;
	enum code (*tell)(struct traitor *t, struct err *e);
} lies[] = {
#define X(name, what) {#name, what, lie_##name},
    TRAITOR_LIES(X)
#undef X
};
#define LIES_N (sizeof(lies) / sizeof(lies[0]))

static size_t kind_of(const struct wire_mesh *w)
{
	return w->kind == WIRE_RAFT ? (size_t)w->u.raft.type
				    : (size_t)RAFT_MSG_TYPES + w->kind;
}

/* ---- Listening ---- */

/* It says that it holds whatever it is sent, so that it is sent more. */
static void answer(struct traitor *t, const struct raft_message *m)
{
	struct wire_mesh w = {.kind = WIRE_RAFT,
	    .u.raft = {.type = RAFT_MSG_HEARTBEAT_RESP,
		.from = t->self,
		.to = m->from,
		.term = m->term,
		.context = m->context}};

	if (m->type == RAFT_MSG_APP) {
		w.u.raft.type = RAFT_MSG_APP_RESP;
		w.u.raft.index = m->index + m->entries_n;
	}
	traitor_tell(t, m->from, &w);
}

static void hear_raft(struct traitor *t, const struct raft_message *m)
{
	if (m->term > t->term)
		t->term = m->term;
	if (m->type == RAFT_MSG_HEARTBEAT || m->type == RAFT_MSG_APP) {
		t->leader = m->from;
		answer(t, m);
	}
	if (m->commit > t->commit)
		t->commit = m->commit;
	if (m->type != RAFT_MSG_APP)
		return;
	t->last = m->index + m->entries_n;
	t->last_term =
	    m->entries_n == 0 ? m->log_term : m->entries[m->entries_n - 1].term;
}

static void hear_head(struct traitor *t, const struct ca_signed_head *said)
{
	struct ca_signed_head *h = &t->head;

	if (said->head.index > h->head.index)
		*h = *said;
	for (size_t i = 0; i < h->by_n; i++)
		if (h->by[i].node == said->by[0].node)
			return;
	if (said->head.index == h->head.index && h->by_n < CA_LIST_MAX)
		h->by[h->by_n++] = said->by[0];
}

static void hear(struct traitor *t, struct span payload)
{
	struct wire_memory *mem = NULL;
	struct wire_mesh w;
	struct err e;

	if (wire_mesh_decode(payload, &w, &mem, &e) != E_OK)
		return;
	buf_clear(&t->heard[kind_of(&w)]);
	buf_add_span(&t->heard[kind_of(&w)], payload);
	if (w.kind == WIRE_RAFT)
		hear_raft(t, &w.u.raft);
	for (size_t i = 0; w.kind == WIRE_STATUS && i < w.u.status.heads_n; i++)
		hear_head(t, &w.u.status.heads[i]);
	wire_free(mem);
}

static void listen_until(struct traitor *t, uint64_t until_ms)
{
	struct pollfd p = {.fd = mesh_fd(t->mesh), .events = POLLIN};
	struct mesh_event ev;
	uint64_t now;

	do {
		while (mesh_receive(t->mesh, &ev)) {
			if (ev.kind == MESH_MESSAGE)
				hear(t, buf_span(&ev.payload));
			buf_free(&ev.payload);
		}
		now = clock_mono_ms();
		if (now < until_ms)
			poll(&p, 1, (int)(until_ms - now));
	} while (now < until_ms);
}

/* ---- Telling ---- */

void traitor_tell(struct traitor *t, uint64_t to, const struct wire_mesh *w)
{
	enum mesh_channel channel =
	    w->kind == WIRE_CHUNK ? MESH_SNAPSHOTS : MESH_MESSAGES;
	struct wire_mesh sent = *w;
	struct err e = {0};
	struct buf b;

	/* Otherwise the others take it for 1.0, and send it no snapshot. */
	if (w->kind == WIRE_STATUS) {
		sent.u.status.version = span_str(QUORATE_VERSION);
		sent.u.status.level_max = ca_level_max();
	}
	buf_init(&b);
	if (wire_mesh_encode(&b, &sent, &e) == E_OK &&
	    mesh_send(t->mesh, to, channel, buf_span(&b)) == E_OK) {
		t->told++;
		t->told_of[kind_of(w)]++;
	} else {
		t->refused++;
	}
	buf_free(&b);
}

void traitor_tell_all(struct traitor *t, struct wire_mesh *w)
{
	for (size_t i = 0; i < t->datadir.peers_n; i++) {
		uint64_t to = t->datadir.peers[i].id;

		if (to == t->self)
			continue;
		if (w->kind == WIRE_RAFT) {
			w->u.raft.from = t->self;
			w->u.raft.to = to;
		}
		traitor_tell(t, to, w);
	}
}

/* ---- Its place in the mesh ---- */

static enum code take_place(struct traitor *t, struct err *e)
{
	struct datadir *p = &t->datadir;
	struct mesh_config c = {0};
	enum code rc = datadir_open(p, t->dir, e);

	if (rc != E_OK)
		return rc;
	t->self = p->id;
	c.listen_ip = p->config.listen;
	c.port = p->config.port_mesh;
	c.trust_domain = span_str(p->config.trust_domain);
	c.self = t->self;
	memcpy(c.secret, p->mesh_secret, sizeof(c.secret));
	memcpy(c.public, p->mesh_public, sizeof(c.public));
	rc = mesh_start(&t->mesh, &c, e);
	for (size_t i = 0; rc == E_OK && i < p->peers_n; i++)
		if (p->peers[i].id != t->self)
			rc = mesh_peer_set(t->mesh, p->peers[i].id,
			    p->peers[i].mesh_key,
			    span_str(p->peers[i].mesh_address), e);
	return rc;
}

/* Keep-alives, so that the mesh does not take it for dead. */
static void seem_alive(struct traitor *t)
{
	struct wire_mesh w = {.kind = WIRE_STATUS,
	    .u.status = {.applied = t->commit, .time_ms = clock_unix_ms()}};

	traitor_tell_all(t, &w);
}

static enum code lie_for(
    struct traitor *t, const struct lie *l, uint64_t seconds, struct err *e)
{
	uint64_t until = clock_mono_ms() + MEET_MS;
	enum code rc = E_OK;

	while (t->last == 0 && clock_mono_ms() < until) {
		seem_alive(t);
		listen_until(t, clock_mono_ms() + TRAITOR_EVERY_MS);
	}
	if (t->last == 0)
		return err_set(e, E_UNAVAILABLE, "no leader was heard");
	t->told = t->refused = 0;
	memset(t->told_of, 0, sizeof(t->told_of));
	until = clock_mono_ms() + seconds * 1000;
	while (rc == E_OK && clock_mono_ms() < until) {
		rc = l->tell(t, e);
		t->calls++;
		listen_until(t, clock_mono_ms() + TRAITOR_EVERY_MS);
	}
	return rc;
}

static void print_told(const struct traitor *t, const char *lie)
{
	static const char *const others[] = {
	    [WIRE_STATUS] = "status",
	    [WIRE_HELLO] = "hello",
	    [WIRE_CHUNK] = "chunk",
	    [WIRE_ACK] = "ack",
	};
	const char *comma = "";

	printf("{\"lie\":\"%s\",\"told\":%" PRIu64 ",\"not_sent\":%" PRIu64
	       ",\"term\":%" PRIu64 ",\"kinds\":{",
	    lie, t->told, t->refused, t->term);
	for (size_t i = 0; i < TRAITOR_KINDS; i++) {
		if (t->told_of[i] == 0)
			continue;
		printf("%s\"%s\":%" PRIu64, comma,
		    i < RAFT_MSG_TYPES
			? raft_message_name((enum raft_message_type)i)
			: others[i - RAFT_MSG_TYPES],
		    t->told_of[i]);
		comma = ",";
	}
	printf("}}\n");
}

static int usage(void)
{
	fprintf(stderr, "usage: quorate-traitor --data DIR [--seconds N] "
			"[--seed N] LIE\n"
			"lies:\n");
	for (size_t i = 0; i < LIES_N; i++)
		fprintf(stderr, "  %-12s %s\n", lies[i].name, lies[i].what);
	return 2;
}

int main(int argc, char *argv[])
{
	static const struct option options[] = {
	    {"data", required_argument, NULL, 'd'},
	    {"seconds", required_argument, NULL, 's'},
	    {"seed", required_argument, NULL, 'r'}, {0}};
	static struct traitor t;
	const struct lie *l = NULL;
	uint64_t seconds = 5;
	struct err e = {0};
	enum code rc;
	int c;

	while ((c = getopt_long(argc, argv, "", options, NULL)) != -1) {
		if (c == 'd')
			t.dir = optarg;
		else if (c == 's')
			seconds = strtoull(optarg, NULL, 10);
		else if (c == 'r')
			t.rng = strtoull(optarg, NULL, 10);
		else
			return usage();
	}
	for (size_t i = 0; i < LIES_N && optind == argc - 1; i++)
		if (strcmp(lies[i].name, argv[optind]) == 0)
			l = &lies[i];
	if (t.dir == NULL || l == NULL)
		return usage();
	rc = take_place(&t, &e);
	if (rc == E_OK)
		rc = lie_for(&t, l, seconds, &e);
	held_close();
	mesh_stop(t.mesh);
	datadir_close(&t.datadir);
	for (size_t i = 0; i < TRAITOR_KINDS; i++)
		buf_free(&t.heard[i]);
	if (rc != E_OK) {
		fprintf(stderr, "quorate-traitor: %s\n", e.text);
		return 1;
	}
	print_told(&t, l->name);
	return t.told > 0 ? 0 : 1;
}
