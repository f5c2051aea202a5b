#include "net/race.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/platform.h"

#define STAGGER_MS 250 /* RFC 8305 §5: the Connection Attempt Delay */
#define STALE_MS 500   /* then the last good answer is tried (RFC 8767) */
#define FAULTS_ROOM 300

struct attempt {
	enum { UNTRIED, CONNECTING, SPENT } state;
	int fd;
	uint64_t until_ms;
};

struct race {
	char host[272];
	char winner[RACE_ENDPOINT_ROOM], after[RACE_ENDPOINT_ROOM];
	uint16_t port;
	unsigned lookup_ms, connect_ms;
	uint64_t began_ms, next_ms; /* next_ms: another attempt may begin */
	struct lookup lookup;
	bool expired, fresh_only;
	struct addresses at; /* only grows */
	struct attempt attempts[LOOKUP_MAX];
	const char *last; /* the address of the latest attempt, or NULL */
	unsigned refused;
	char faults[FAULTS_ROOM];
};

static bool is_ipv6(const char *address)
{
	return strchr(address, ':') != NULL;
}

static const char *endpoint(
    const struct race *r, unsigned i, char out[RACE_ENDPOINT_ROOM])
{
	bool v6 = is_ipv6(r->at.text[i]);

	snprintf(out, RACE_ENDPOINT_ROOM, "%s%.63s%s:%u", v6 ? "[" : "",
	    r->at.text[i], v6 ? "]" : "", r->port);
	return out;
}

/* ---- Faults ---- */

static void set_faults(struct race *r, const char *first, const char *second)
{
	char all[FAULTS_ROOM];
	int len = snprintf(all, sizeof(all), "%s%s%s", first,
	    first[0] != '\0' && second[0] != '\0' ? "; " : "", second);

	if (len >= FAULTS_ROOM)
		memcpy(all + sizeof(all) - sizeof("..."), "...", sizeof("..."));
	snprintf(r->faults, sizeof(r->faults), "%s", all);
}

/* It goes first, because the address that got furthest says most. */
void race_reject(struct race *r, const char *step, const char *why)
{
	struct err e;

	err_set(&e, E_UNAVAILABLE, "%s with %s: %s", step, r->winner, why);
	set_faults(r, e.text, r->faults);
}

static void fail(struct race *r, unsigned i, int error)
{
	char to[RACE_ENDPOINT_ROOM];
	struct err e;

	if (r->attempts[i].fd >= 0)
		close(r->attempts[i].fd);
	r->attempts[i].state = SPENT;
	r->refused += error == ECONNREFUSED;
	r->next_ms = 0;
	err_set(&e, E_UNAVAILABLE, "TCP connect to %s: %s", endpoint(r, i, to),
	    error == ECONNREFUSED ? "the connection was refused"
				  : strerror(error));
	set_faults(r, r->faults, e.text);
}

enum code race_fault(const struct race *r, struct err *e)
{
	const struct err *dns = &r->lookup.fault;

	if (dns->code == E_OK)
		return err_set(e, E_UNAVAILABLE, "%s", r->faults);
	return err_set(e, dns->code, "%s%s%s", dns->text,
	    r->at.n > 0 ? "; from its last good answer: " : "", r->faults);
}

bool race_was_refused(const struct race *r)
{
	return r->refused > 0 && r->refused == r->at.n;
}

bool race_lookup_expired(const struct race *r)
{
	return r->expired;
}

/* ---- Attempts ---- */

/* Addresses join the race as they come (RFC 8305 §6). */
static void resolve(struct race *r, uint64_t waited_ms)
{
	struct lookup *l = &r->lookup;
	unsigned usable;

	lookup_poll(l, r->host);
	if (!l->done && waited_ms > r->lookup_ms) {
		lookup_expire(l, r->host, r->lookup_ms);
		r->expired = l->fresh == 0;
	}
	usable = !r->fresh_only && (l->done || waited_ms >= STALE_MS)
		     ? l->at.n
		     : l->fresh;
	for (unsigned i = 0; i < usable; i++)
		addresses_add(&r->at, l->at.text[i]);
}

/* The families take turns (RFC 8305 §4).  False: none is untried. */
static bool choose(const struct race *r, unsigned *out)
{
	char text[RACE_ENDPOINT_ROOM];
	unsigned first = 0;
	bool found = false;

	for (unsigned i = 0; i < r->at.n; i++)
		if (strcmp(endpoint(r, i, text), r->after) == 0)
			first = i + 1;
	for (unsigned k = 0; k < r->at.n; k++) {
		unsigned i = (first + k) % r->at.n;
		bool turn = r->last == NULL || first > 0 ||
			    is_ipv6(r->at.text[i]) != is_ipv6(r->last);

		if (r->attempts[i].state != UNTRIED)
			continue;
		if (turn || !found)
			*out = i;
		found = true;
		if (turn)
			break;
	}
	return found;
}

static void start(struct race *r, unsigned i, uint64_t now_ms)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
	    .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
	struct attempt *a = &r->attempts[i];
	struct addrinfo *to;
	char port[8];

	*a = (struct attempt){CONNECTING, -1, now_ms + r->connect_ms};
	r->last = r->at.text[i];
	r->next_ms = now_ms + STAGGER_MS;
	snprintf(port, sizeof(port), "%u", r->port);
	if (getaddrinfo(r->at.text[i], port, &hints, &to) != 0) {
		fail(r, i, EADDRNOTAVAIL);
		return;
	}
	a->fd = platform_tcp_socket(to->ai_family);
	if (a->fd < 0 || (connect(a->fd, to->ai_addr, to->ai_addrlen) != 0 &&
			     errno != EINPROGRESS))
		fail(r, i, errno);
	freeaddrinfo(to);
}

static bool has_connected(struct race *r, unsigned i, uint64_t now_ms)
{
	const struct attempt *a = &r->attempts[i];
	struct pollfd p = {.fd = a->fd, .events = POLLOUT};
	int error = ETIMEDOUT;
	socklen_t len = sizeof(error);

	if (a->state != CONNECTING)
		return false;
	if (poll(&p, 1, 0) == 1)
		getsockopt(a->fd, SOL_SOCKET, SO_ERROR, &error, &len);
	else if (now_ms < a->until_ms)
		return false;
	if (error != 0)
		fail(r, i, error);
	return error == 0;
}

/* They begin again if the winner is rejected. */
static void cancel_attempts(struct race *r)
{
	for (unsigned i = 0; i < r->at.n; i++)
		if (r->attempts[i].state == CONNECTING) {
			close(r->attempts[i].fd);
			r->attempts[i].state = UNTRIED;
		}
	r->next_ms = 0;
}

/* False: there is nothing left to wait for. */
static bool plan_wait(
    const struct race *r, uint64_t now_ms, struct race_wait *w)
{
	uint64_t until_ms =
	    r->lookup.done ? UINT64_MAX
			   : now_ms + lookup_pause_ms(now_ms - r->began_ms);

	w->n = 0;
	for (unsigned i = 0; i < r->at.n; i++) {
		const struct attempt *a = &r->attempts[i];
		uint64_t due_ms =
		    a->state == UNTRIED ? r->next_ms : a->until_ms;

		if (a->state == CONNECTING)
			w->fds[w->n++] =
			    (struct pollfd){.fd = a->fd, .events = POLLOUT};
		if (a->state != SPENT && due_ms < until_ms)
			until_ms = due_ms;
	}
	w->ms = (unsigned)(until_ms - now_ms);
	return until_ms != UINT64_MAX;
}

enum race_state race_step(struct race *r, int *fd, struct race_wait *wait)
{
	uint64_t now_ms = clock_mono_ms();
	unsigned next = 0;

	*fd = -1;
	resolve(r, now_ms - r->began_ms);
	for (unsigned i = 0; i < r->at.n; i++)
		if (has_connected(r, i, now_ms)) {
			*fd = r->attempts[i].fd;
			r->attempts[i].state = SPENT;
			endpoint(r, i, r->winner);
			cancel_attempts(r);
			return RACE_CONNECTED;
		}
	while (now_ms >= r->next_ms && choose(r, &next))
		start(r, next, now_ms);
	return plan_wait(r, now_ms, wait) ? RACE_WAITING : RACE_FAILED;
}

int race_run(struct race *r, uint64_t until_ms)
{
	struct race_wait w;
	uint64_t now_ms;
	int fd = -1;

	while ((now_ms = clock_mono_ms()) < until_ms) {
		uint64_t left_ms = until_ms - now_ms;

		if (race_step(r, &fd, &w) != RACE_WAITING)
			return fd;
		poll(w.fds, w.n, (int)(left_ms < w.ms ? left_ms : w.ms));
	}
	for (unsigned i = 0; i < r->at.n; i++)
		if (r->attempts[i].state == CONNECTING)
			fail(r, i, ETIMEDOUT);
	return -1;
}

const char *race_winner(const struct race *r)
{
	return r->winner;
}

struct race *race_new(const struct race_config *c)
{
	struct race *r = calloc(1, sizeof(*r));

	if (r == NULL)
		return NULL;
	if (c->only != NULL) {
		r->lookup.at = *c->only;
		r->lookup.done = true;
	} else {
		snprintf(r->host, sizeof(r->host), "%s", c->host);
		r->fresh_only = c->fresh_only;
	}
	if (c->after != NULL)
		snprintf(r->after, sizeof(r->after), "%s", c->after);
	r->port = c->port;
	r->lookup_ms = c->lookup_ms > 0 ? c->lookup_ms : RACE_LOOKUP_MS;
	r->connect_ms = c->connect_ms;
	r->began_ms = clock_mono_ms();
	return r;
}

void race_free(struct race *r)
{
	if (r != NULL)
		cancel_attempts(r);
	free(r);
}
