/* lockout.c -- Some proxies also answer 407 for a host that the account may not
 * use.  So only the first refusal pauses all hosts, and each host has its own
 * back-off. */
#include "http/client/lockout.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "base/sha256.h"

#define PAUSES_MAX 64
#define FIRST_MS 60000
#define LONGEST_MS 960000
#define ALL_HOSTS ""

struct pause {
	uint8_t key[SHA256_LEN];
	uint64_t until_ms, length_ms;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct pause pauses[PAUSES_MAX]; /* under lock */

/* With `add`, a missing entry replaces the one that ends first. */
static struct pause *find(const struct egress *p, const char *host, bool add)
{
	struct pause fresh = {0}, *oldest = pauses;
	char text[sizeof(*p) + 300];

	snprintf(text, sizeof(text), "%s %u %s %.280s", p->host, p->port,
	    p->authorization, host);
	sha256_of(fresh.key, span_str(text));
	for (struct pause *at = pauses; at < pauses + PAUSES_MAX; at++) {
		if (memcmp(at->key, fresh.key, sizeof(fresh.key)) == 0)
			return at;
		if (at->until_ms < oldest->until_ms)
			oldest = at;
	}
	if (!add)
		return NULL;
	*oldest = fresh;
	return oldest;
}

void lockout_note(const struct egress *p, const char *host, uint64_t now_ms)
{
	struct pause *at;

	pthread_mutex_lock(&lock);
	at = find(p, ALL_HOSTS, true);
	if (at->until_ms == 0)
		at->until_ms = now_ms + FIRST_MS;
	at = find(p, host, true);
	if (at->length_ms == 0 || now_ms > at->until_ms + LONGEST_MS)
		at->length_ms = FIRST_MS;
	else if (now_ms >= at->until_ms && at->length_ms < LONGEST_MS)
		at->length_ms *= 2;
	at->until_ms = now_ms + at->length_ms;
	pthread_mutex_unlock(&lock);
}

bool lockout_holds(const struct egress *p, const char *host, uint64_t now_ms)
{
	const struct pause *all, *one;
	bool holds;

	if (p->authorization[0] == '\0')
		return false;
	pthread_mutex_lock(&lock);
	all = find(p, ALL_HOSTS, false);
	one = find(p, host, false);
	holds = (all != NULL && now_ms < all->until_ms) ||
		(one != NULL && now_ms < one->until_ms);
	pthread_mutex_unlock(&lock);
	return holds;
}
