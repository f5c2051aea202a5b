/* inlet.c -- the listening side: one thread for each channel takes connections
 * and reads frames from them.  It speaks SP over TCP as a PULL socket does.
 *
 * Whoever connects is a stranger until a frame of his opens, sealed with the
 * key of a peer: until then he has little room, little time, and others like
 * him to share both with.  A peer has one connection: a new one takes the place
 * of the old. */
#include "mesh/internal.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/network.h"
#include "base/thread.h"

#define READ_MAX (256U << 10) /* from one connection before the next's turn */
#define BACKLOG 128
#define PAUSE_MS 10 /* when descriptors are out, and nobody can go */

/* ---- Connections ---- */

/* Its row stays until the end of the round. */
static void conn_close(struct conn *c)
{
	if (c->fd < 0)
		return;
	close(c->fd);
	free(c->frame);
	*c = (struct conn){.fd = -1};
}

static void sweep(struct inlet *in)
{
	size_t kept = 0;

	for (size_t i = 0; i < in->conns_n; i++)
		if (in->conns[i].fd >= 0)
			in->conns[kept++] = in->conns[i];
	in->conns_n = kept;
}

static bool is_stranger(const struct conn *c)
{
	return c->fd >= 0 && c->peer == 0;
}

/* From that host; NULL: all. */
static size_t strangers(const struct inlet *in, const uint8_t *host)
{
	size_t n = 0;

	for (size_t i = 0; i < in->conns_n; i++)
		n += is_stranger(&in->conns[i]) &&
		     (host == NULL || memcmp(in->conns[i].host, host,
					  sizeof(in->conns[i].host)) == 0);
	return n;
}

/* Of the host that has most strangers here, the oldest: one that dials without
 * end is in its own way.  False: there is none. */
static bool stranger_goes(struct inlet *in)
{
	struct conn *worst = NULL;
	size_t most = 0;

	for (size_t i = 0; i < in->conns_n; i++) {
		struct conn *c = &in->conns[i];
		size_t n = is_stranger(c) ? strangers(in, c->host) : 0;

		if (n > most ||
		    (n > 0 && n == most && c->until_ms < worst->until_ms)) {
			worst = c;
			most = n;
		}
	}
	if (worst != NULL)
		conn_close(worst);
	return worst != NULL;
}

static void host_of(struct conn *c, const struct sockaddr_storage *a)
{
	const struct sockaddr_in *v4 = (const void *)a;
	const struct sockaddr_in6 *v6 = (const void *)a;

	if (a->ss_family == AF_INET6)
		memcpy(c->host, &v6->sin6_addr, sizeof(v6->sin6_addr));
	else
		memcpy(c->host, &v4->sin_addr, sizeof(v4->sin_addr));
}

static void conn_accept(struct inlet *in)
{
	struct conn c = {
	    .until_ms = clock_mono_ms() + LIMIT_MESH_STRANGER_S * 1000};
	struct sockaddr_storage from = {0};
	socklen_t len = sizeof(from);
	int one = 1;

	c.fd = accept4(in->listen_fd, (struct sockaddr *)&from, &len,
	    SOCK_CLOEXEC | SOCK_NONBLOCK);
	if (c.fd < 0 && (errno == EMFILE || errno == ENFILE ||
			    errno == ENOBUFS || errno == ENOMEM)) {
		if (!stranger_goes(in))
			(void)poll(NULL, 0, PAUSE_MS);
		return;
	}
	if (c.fd < 0)
		return; /* it has gone again */
	if (strangers(in, NULL) == LIMIT_MESH_STRANGERS)
		(void)stranger_goes(in);
	sweep(in);
	host_of(&c, &from);
	(void)setsockopt(c.fd, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof(one));
	if (in->conns_n < MESH_CONNS_MAX &&
	    send(c.fd, greeting_pull, sizeof(greeting_pull), MSG_NOSIGNAL) ==
		(ssize_t)sizeof(greeting_pull))
		in->conns[in->conns_n++] = c;
	else
		close(c.fd);
}

/* ---- Frames ---- */

/* It showed that peer's key: any other connection of his is an old one. */
static void conn_known(
    struct inlet *in, struct conn *c, uint64_t peer, uint64_t boot)
{
	struct sockaddr_storage from = {0};
	socklen_t len = sizeof(from);
	char host[TWINS_HOST_ROOM];

	if (in->channel == MESH_MESSAGES &&
	    getpeername(c->fd, (struct sockaddr *)&from, &len) == 0) {
		address_unmap(&from);
		mesh_connected(in->mesh, peer, boot, address_text(&from, host));
	}
	for (size_t i = 0; i < in->conns_n; i++)
		if (in->conns[i].peer == peer)
			conn_close(&in->conns[i]);
	c->peer = peer;
}

/* A length came.  False: it may not be so long. */
static bool frame_begin(struct inlet *in, struct conn *c)
{
	uint64_t len = get_u64be(c->head), now = clock_mono_ms();

	if (c->peer != 0 && !mesh_knows(in->mesh, c->peer)) {
		c->peer = 0; /* it was removed */
		c->until_ms = now + LIMIT_MESH_STRANGER_S * 1000;
	}
	if (len > (c->peer != 0 ? in->frame_max : LIMIT_MESH_STRANGER_FRAME)) {
		mesh_reject(in->mesh, c->peer,
		    c->peer != 0 ? "a frame that is too long"
				 : "a long frame from an unauthenticated "
				   "connection");
		return false;
	}
	if (c->peer != 0)
		c->until_ms = now + LIMIT_MESH_FRAME_S * 1000;
	c->frame_len = (size_t)len;
	c->frame = malloc(c->frame_len + 1);
	return c->frame != NULL;
}

static void frame_end(struct inlet *in, struct conn *c)
{
	uint64_t boot = 0;
	uint64_t from = mesh_open(in, span_of(c->frame, c->frame_len), &boot);

	free(c->frame);
	c->frame = NULL;
	if (c->peer == 0 && from != 0)
		conn_known(in, c, from, boot);
	if (c->peer != 0)
		c->until_ms = 0;
}

/* Eight bytes: the greeting, or a length.  False: not what may come. */
static bool head_end(struct inlet *in, struct conn *c)
{
	if (c->greeted)
		return frame_begin(in, c);
	c->greeted = true;
	return memcmp(c->head, greeting_push, sizeof(c->head)) == 0;
}

/* Read what is there, up to READ_MAX.  False: this connection is over. */
static bool conn_read(struct inlet *in, struct conn *c)
{
	for (size_t sum = 0; sum < READ_MAX;) {
		bool head = c->frame == NULL;
		uint8_t *to = head ? c->head : c->frame;
		size_t want = (head ? sizeof(c->head) : c->frame_len) - c->got;
		ssize_t n = want == 0 ? 0 : recv(c->fd, to + c->got, want, 0);

		if (n < 0)
			return errno == EAGAIN || errno == EINTR;
		if (n == 0 && want > 0)
			return false;
		sum += (size_t)n;
		c->got += (size_t)n;
		if ((size_t)n < want)
			continue;
		c->got = 0;
		if (!head)
			frame_end(in, c);
		else if (!head_end(in, c))
			return false;
	}
	return true;
}

/* ---- The thread ---- */

static int wait_ms(const struct inlet *in)
{
	uint64_t now = clock_mono_ms(), first = UINT64_MAX;

	for (size_t i = 0; i < in->conns_n; i++)
		if (in->conns[i].until_ms != 0 && in->conns[i].until_ms < first)
			first = in->conns[i].until_ms;
	if (first == UINT64_MAX)
		return -1;
	return first <= now ? 0 : (int)(first - now);
}

static void hang_up_late(struct inlet *in)
{
	uint64_t now = clock_mono_ms();

	for (size_t i = 0; i < in->conns_n; i++)
		if (in->conns[i].until_ms != 0 && in->conns[i].until_ms <= now)
			conn_close(&in->conns[i]);
}

static void *inlet_main(void *arg)
{
	struct inlet *in = arg;
	struct pollfd fds[2 + MESH_CONNS_MAX];

	for (;;) {
		size_t n = in->conns_n;

		fds[0] = (struct pollfd){.fd = in->quit_fd, .events = POLLIN};
		fds[1] = (struct pollfd){.fd = in->listen_fd, .events = POLLIN};
		for (size_t i = 0; i < n; i++)
			fds[2 + i] = (struct pollfd){
			    .fd = in->conns[i].fd, .events = POLLIN};
		if (poll(fds, 2 + n, wait_ms(in)) < 0)
			continue; /* a signal, or no memory for a moment */
		if (fds[0].revents != 0)
			return NULL;
		for (size_t i = 0; i < n; i++)
			if (fds[2 + i].revents != 0 && in->conns[i].fd >= 0 &&
			    !conn_read(in, &in->conns[i]))
				conn_close(&in->conns[i]);
		hang_up_late(in);
		sweep(in);
		if (fds[1].revents != 0)
			conn_accept(in);
	}
}

/* ---- Life ---- */

static enum code listen_error(struct err *e, const char *where)
{
	enum code rc = errno == EADDRINUSE || errno == EADDRNOTAVAIL ||
			       errno == EACCES || errno == EPERM
			   ? E_CONFLICT
			   : E_IO;

	return err_set(e, rc, "%s: %s", where, strerror(errno));
}

static int listen_on(const struct addrinfo *a)
{
	int one = 1, kept;
	int fd =
	    socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return -1;
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
	if (bind(fd, a->ai_addr, a->ai_addrlen) == 0 &&
	    listen(fd, BACKLOG) == 0)
		return fd;
	kept = errno;
	close(fd);
	errno = kept;
	return -1;
}

enum code mesh_inlet_open(struct inlet *in, const char *ip, uint16_t port,
    size_t payload_max, struct err *e)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
	    .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV | AI_PASSIVE};
	struct addrinfo *a = NULL;
	char host[64], service[8], where[80];
	size_t len = strlen(ip);

	if (len > 2 && ip[0] == '[' && ip[len - 1] == ']') {
		ip++;
		len -= 2;
	}
	snprintf(host, sizeof(host), "%.*s", (int)len, ip);
	snprintf(service, sizeof(service), "%d", port + (int)in->channel);
	snprintf(where, sizeof(where), "%s port %s", host, service);
	if (getaddrinfo(host, service, &hints, &a) != 0)
		return err_set(e, E_INVAL, "cannot resolve %s", where);
	in->frame_max = payload_max + SEAL_OVERHEAD;
	in->listen_fd = listen_on(a);
	freeaddrinfo(a);
	if (in->listen_fd < 0)
		return listen_error(e, where);
	in->quit_fd = eventfd(0, EFD_CLOEXEC);
	return in->quit_fd < 0 ? err_set(e, E_IO, "cannot create an eventfd")
			       : E_OK;
}

enum code mesh_inlet_start(struct inlet *in, struct err *e)
{
	enum code rc = thread_start(&in->thread, inlet_main, in, e);

	in->running = rc == E_OK;
	return rc;
}

void mesh_inlet_stop(struct inlet *in)
{
	if (in->running) {
		(void)eventfd_write(in->quit_fd, 1);
		pthread_join(in->thread, NULL);
	}
	for (size_t i = 0; i < in->conns_n; i++)
		conn_close(&in->conns[i]);
	if (in->listen_fd >= 0)
		close(in->listen_fd);
	if (in->quit_fd >= 0)
		close(in->quit_fd);
	mesh_drop_received(in);
}
