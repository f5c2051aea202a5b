#include "http/client/lookup.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/thread.h"

/* Whoever is done last frees it: the thread may be the one. */
struct asked {
	pthread_mutex_t lock;
	pthread_cond_t answered;
	char host[256];
	bool done, left;
	int rc;
	struct addrinfo *list;
};

static void asked_free(struct asked *a)
{
	if (a->list != NULL)
		freeaddrinfo(a->list);
	pthread_cond_destroy(&a->answered);
	pthread_mutex_destroy(&a->lock);
	free(a);
}

static void *ask(void *arg)
{
	const struct addrinfo hints = {
	    .ai_socktype = SOCK_STREAM, .ai_flags = AI_ADDRCONFIG};
	struct asked *a = arg;
	struct addrinfo *list = NULL;
	int rc = getaddrinfo(a->host, NULL, &hints, &list);
	bool left;

	pthread_mutex_lock(&a->lock);
	a->rc = rc;
	a->list = rc == 0 ? list : NULL;
	a->done = true;
	left = a->left;
	pthread_cond_signal(&a->answered);
	pthread_mutex_unlock(&a->lock);
	if (left)
		asked_free(a);
	return NULL;
}

/* False: there was no answer in time, and a is the thread's. */
static bool wait_for(struct asked *a, unsigned ms)
{
	uint64_t until_ms = clock_mono_ms() + ms + 1; /* never less than ms */
	bool done;

	pthread_mutex_lock(&a->lock);
	while (!a->done && platform_cond_wait(&a->answered, &a->lock, until_ms))
		;
	done = a->done;
	a->left = !done;
	pthread_mutex_unlock(&a->lock);
	return done;
}

static void take(struct addresses *out, const struct addrinfo *list)
{
	for (; list != NULL && out->n < LOOKUP_MAX; list = list->ai_next)
		if (getnameinfo(list->ai_addr, list->ai_addrlen,
			out->text[out->n], sizeof(out->text[0]), NULL, 0,
			NI_NUMERICHOST) == 0)
			out->n++;
}

static enum code look_up(
    struct addresses *out, const char *host, unsigned ms, struct err *e)
{
	struct asked *a = calloc(1, sizeof(*a));
	pthread_t thread;
	enum code rc;

	if (a == NULL)
		return err_nomem(e);
	pthread_mutex_init(&a->lock, NULL);
	pthread_cond_init(&a->answered, NULL);
	snprintf(a->host, sizeof(a->host), "%s", host);
	rc = thread_start(&thread, ask, a, e);
	if (rc != E_OK) {
		asked_free(a);
		return rc;
	}
	pthread_detach(thread);
	if (!wait_for(a, ms))
		return err_set(e, E_UNAVAILABLE,
		    "no DNS answer in %u ms for %.100s", ms, host);
	take(out, a->list);
	if (out->n == 0)
		rc = err_set(e, E_UNAVAILABLE, "%.100s: %s", host,
		    a->rc != 0 ? gai_strerror(a->rc) : "no address");
	asked_free(a);
	return rc;
}

enum code lookup(
    struct addresses *out, const char *host, unsigned ms, struct err *e)
{
	bool brackets = host[0] == '[';
	uint8_t address[16];
	char bare[256];

	snprintf(bare, sizeof(bare), "%.*s",
	    (int)strlen(host) - (brackets ? 2 : 0), host + brackets);
	*out = (struct addresses){0};
	if (inet_pton(AF_INET, bare, address) != 1 &&
	    inet_pton(AF_INET6, bare, address) != 1)
		return look_up(out, bare, ms, e);
	snprintf(out->text[0], sizeof(out->text[0]), "%.47s", bare);
	out->n = 1;
	return E_OK;
}
