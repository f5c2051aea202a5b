/* lookup.c -- getaddrinfo on threads, with the last good answer of each name.
 *
 * The query for both families comes first, because only it gives the system's
 * order and lets /etc/hosts hide a name's other family.  If it fails or is
 * slow, each family is also asked alone, with a short timeout for each name
 * server.  So is a known family that its answer lacks, because glibc reports
 * half an answer as a success.  Callers share running queries, so a name never
 * has more than three threads. */
#include "net/lookup.h"

#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/network.h"
#include "base/thread.h"

#define NAMES_MAX 512
#define HOST_ROOM 256
#define SLOW_MS 200

enum { IPV6, IPV4, BOTH, QUERIES };
static const int families[QUERIES] = {AF_INET6, AF_INET, AF_UNSPEC};

struct query {
	struct name *name;
	bool running;
	bool in_both; /* the last good answer for BOTH has this family */
	uint64_t began_ms;
	uint64_t ended;        /* a value of `sequence` */
	int rc;                /* getaddrinfo's */
	struct addresses good; /* outlasts failures */
};

struct name {
	char host[HOST_ROOM]; /* constant while a query runs */
	uint64_t used;
	uint64_t missed; /* when lookup() last gave up on it, or 0 */
	struct query queries[QUERIES];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct name *names[NAMES_MAX]; /* under lock, with their contents */
static uint64_t sequence;             /* under lock; orders events */

void addresses_add(struct addresses *list, const char *text)
{
	for (unsigned i = 0; i < list->n; i++)
		if (strcmp(list->text[i], text) == 0)
			return;
	if (list->n < LOOKUP_MAX)
		snprintf(list->text[list->n++], ADDRESS_ROOM, "%.63s", text);
}

static void add_all(struct addresses *to, const struct addresses *from)
{
	for (unsigned i = 0; i < from->n; i++)
		addresses_add(to, from->text[i]);
}

/* ---- The table ---- */

static void table_lock(void)
{
	pthread_mutex_lock(&lock);
}

static void table_unlock(void)
{
	pthread_mutex_unlock(&lock);
}

/* A program that links libquorate may fork, and the child has no threads. */
static void on_forked(void)
{
	for (size_t i = 0; i < NAMES_MAX && names[i] != NULL; i++)
		for (int q = 0; q < QUERIES; q++)
			names[i]->queries[q].running = false;
	table_unlock();
}

static void watch_forks(void)
{
	pthread_atfork(table_lock, table_unlock, on_forked);
}

static bool is_idle(const struct name *n)
{
	return !n->queries[BOTH].running && !n->queries[IPV4].running &&
	       !n->queries[IPV6].running;
}

/* A full table forgets the least recently used name.  NULL: no room. */
static struct name *name_of(const char *host)
{
	struct name *n = NULL;
	size_t i;

	for (i = 0; i < NAMES_MAX && names[i] != NULL; i++) {
		if (strcmp(names[i]->host, host) == 0)
			return names[i];
		if (is_idle(names[i]) &&
		    (n == NULL || names[i]->used < n->used))
			n = names[i];
	}
	if (i < NAMES_MAX)
		n = names[i] = malloc(sizeof(*n));
	if (n == NULL)
		return NULL;
	memset(n, 0, sizeof(*n));
	snprintf(n->host, sizeof(n->host), "%s", host);
	for (int q = 0; q < QUERIES; q++)
		n->queries[q].name = n;
	return n;
}

/* ---- Queries ---- */

static bool found_since(const struct query *q, uint64_t since)
{
	return q->ended > since && q->rc == 0;
}

/* Adds the next address of that family; returns the rest of the list. */
static const struct addrinfo *take_next(
    struct addresses *out, const struct addrinfo *a, int family)
{
	char text[ADDRESS_ROOM];

	while (a != NULL && a->ai_family != family)
		a = a->ai_next;
	if (a == NULL)
		return NULL;
	if (getnameinfo(a->ai_addr, a->ai_addrlen, text, sizeof(text), NULL, 0,
		NI_NUMERICHOST) == 0)
		addresses_add(out, text);
	return a->ai_next;
}

/* The families take turns, so that a long list keeps some of each. */
static void take(struct addresses *out, const struct addrinfo *list)
{
	const struct addrinfo *a = list, *b = list;
	int first = list->ai_family;

	out->n = 0;
	while (a != NULL || b != NULL) {
		a = take_next(out, a, first);
		b = take_next(out, b, first == AF_INET ? AF_INET6 : AF_INET);
	}
}

/* Keeps the last good answer if the list has none of that family. */
static void take_family(struct query *q, const struct addrinfo *a, int family)
{
	struct addresses found = {0};

	while (a != NULL)
		a = take_next(&found, a, family);
	q->in_both = found.n > 0;
	if (q->in_both)
		q->good = found;
}

/* By AI_ADDRCONFIG, which asks no name server about an address. */
static bool has_ipv4(void)
{
	const struct addrinfo hints = {
	    .ai_family = AF_INET, .ai_flags = AI_NUMERICHOST | AI_ADDRCONFIG};
	struct addrinfo *a;

	if (getaddrinfo("0.0.0.0", NULL, &hints, &a) != 0)
		return false;
	freeaddrinfo(a);
	return true;
}

/* AI_ADDRCONFIG hides 127.0.0.1 from an IPv6-only machine, which reaches it all
 * the same.  True: the name has only such addresses, and *list is the caller's.
 */
static bool find_loopback(const char *host, struct addrinfo **list)
{
	const struct addrinfo hints = {
	    .ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
	struct network loopback;
	bool all;

	if (has_ipv4() || getaddrinfo(host, NULL, &hints, list) != 0)
		return false;
	all = network_parse(&loopback, "127.0.0.0/8", NULL) == E_OK;
	for (const struct addrinfo *a = *list; a != NULL; a = a->ai_next)
		all = all && network_has(&loopback, a->ai_addr);
	if (!all)
		freeaddrinfo(*list);
	return all;
}

static void *ask(void *arg)
{
	struct query *q = arg, *all = q->name->queries;
	/* AI_ADDRCONFIG does not count loopback addresses. */
	bool local = strcasecmp(q->name->host, "localhost") == 0;
	const struct addrinfo hints = {.ai_family = families[q - all],
	    .ai_socktype = SOCK_STREAM,
	    .ai_flags = local ? 0 : AI_ADDRCONFIG};
	struct addrinfo *list = NULL;
	int rc;

	if (q != &all[BOTH])
		platform_resolver_hurry();
	rc = getaddrinfo(q->name->host, NULL, &hints, &list);
	if (rc != 0 && q == &all[BOTH] && find_loopback(q->name->host, &list))
		rc = 0;
	table_lock();
	if (rc == 0) {
		take(&q->good, list);
		for (int i = 0; q == &all[BOTH] && i < BOTH; i++)
			take_family(&all[i], list, families[i]);
		freeaddrinfo(list);
	}
	q->rc = rc;
	q->ended = ++sequence;
	q->running = false;
	table_unlock();
	return NULL;
}

static void need(struct query *q, uint64_t since)
{
	pthread_t thread;

	if (q->running || q->ended > since)
		return;
	q->began_ms = clock_mono_ms();
	q->running = thread_start(&thread, ask, q, NULL) == E_OK;
	if (q->running) {
		pthread_detach(thread);
	} else {
		q->rc = EAI_MEMORY;
		q->ended = ++sequence;
	}
}

/* ---- Answers ---- */

static bool says_absent(int rc)
{
	return rc == EAI_NONAME || rc == EAI_NODATA || rc == EAI_ADDRFAMILY;
}

/* Every query has failed.  Even if all deny the name, its addresses stay: glibc
 * can report an outage that way when there is a search list. */
static void conclude(struct lookup *l, const struct name *n)
{
	for (int i = 0; i < QUERIES; i++) {
		int rc = n->queries[i].rc;

		if (says_absent(rc))
			continue;
		err_set(&l->fault, E_UNAVAILABLE, "DNS look-up of %s: %s",
		    n->host, gai_strerror(rc));
		return;
	}
	err_set(&l->fault, E_NOTFOUND,
	    "DNS look-up of %s: no such name, or it has no address", n->host);
}

/* A family is forgotten only if it is denied while the other one is found. */
static void add_kept(struct addresses *to, struct query *q, uint64_t since)
{
	bool found = to->n > 0, both = found_since(&q[BOTH], since);

	if (!found)
		add_all(to, &q[BOTH].good);
	for (int i = 0; i < BOTH; i++) {
		if (both && q[i].in_both)
			continue;
		if (found && q[i].ended > since && says_absent(q[i].rc))
			q[i].good.n = 0;
		add_all(to, &q[i].good);
	}
}

static void update(struct lookup *l, struct name *n)
{
	struct query *q = n->queries;
	bool both, ended = true;

	n->used = ++sequence;
	if (l->began == 0)
		l->began = sequence;
	need(&q[BOTH], l->began);
	both = found_since(&q[BOTH], l->began);
	l->at.n = 0;
	if (both)
		l->at = q[BOTH].good;
	for (int i = 0; i < BOTH; i++) {
		if (both && (q[i].in_both || q[i].good.n == 0))
			continue;
		if (q[BOTH].ended > l->began ||
		    clock_mono_ms() - q[BOTH].began_ms >= SLOW_MS)
			need(&q[i], l->began);
		if (found_since(&q[i], l->began))
			add_all(&l->at, &q[i].good);
		ended = ended && q[i].ended > l->began;
	}
	l->fresh = l->at.n;
	l->done = ended && (l->fresh > 0 || q[BOTH].ended > l->began);
	if (l->done && l->fresh == 0)
		conclude(l, n);
	add_kept(&l->at, q, l->began);
}

void lookup_poll(struct lookup *l, const char *host)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	bool brackets = host[0] == '[';
	char bare[HOST_ROOM];
	uint8_t octets[16];
	struct name *n;

	if (l->done)
		return;
	snprintf(bare, sizeof(bare), "%.*s",
	    (int)strlen(host) - (brackets ? 2 : 0), host + brackets);
	if (address_octets(span_str(bare), octets).len > 0) {
		addresses_add(&l->at, bare);
		l->fresh = 1;
		l->done = true;
		return;
	}
	pthread_once(&once, watch_forks);
	table_lock();
	n = name_of(bare);
	if (n != NULL) {
		update(l, n);
	} else {
		l->done = true;
		err_set(&l->fault, E_UNAVAILABLE,
		    "DNS look-up of %s: out of memory", bare);
	}
	table_unlock();
}

unsigned lookup_pause_ms(uint64_t waited_ms)
{
	return waited_ms < 400 ? 1 + (unsigned)waited_ms / 8 : 50;
}

void lookup_expire(struct lookup *l, const char *host, unsigned ms)
{
	if (!l->done && l->fresh == 0)
		err_set(&l->fault, E_UNAVAILABLE,
		    "DNS look-up of %s: no answer in %u ms", host, ms);
	l->done = true;
}

/* Without this, a name server that is always slower than the caller's deadline
 * would never be heard. */
static void take_late(struct addresses *out, const char *host, bool expired)
{
	struct name *n;

	table_lock();
	n = name_of(host);
	for (int i = 0; n != NULL && expired && i < QUERIES; i++)
		if (n->missed != 0 && found_since(&n->queries[i], n->missed))
			add_all(out, &n->queries[i].good);
	if (n != NULL && expired && out->n > 0)
		add_kept(out, n->queries, n->missed);
	if (n != NULL)
		n->missed = expired ? sequence : 0;
	table_unlock();
}

enum code lookup(
    struct addresses *out, const char *host, unsigned ms, struct err *e)
{
	uint64_t began_ms = clock_mono_ms(), waited_ms;
	struct lookup l = {0};

	lookup_poll(&l, host);
	while (!l.done && (waited_ms = clock_mono_ms() - began_ms) <= ms) {
		poll(NULL, 0, (int)lookup_pause_ms(waited_ms));
		lookup_poll(&l, host);
	}
	*out = l.at;
	if (l.fresh == 0)
		out->n = 0;
	if (l.began != 0)
		take_late(out, host, !l.done && l.fresh == 0);
	lookup_expire(&l, host, ms);
	return out->n > 0 ? E_OK : err_set(e, l.fault.code, "%s", l.fault.text);
}
