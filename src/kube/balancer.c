/* balancer.c -- Polls a Service; the chart's Role allows no watch of it. */
#include "kube/balancer.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base/backoff.h"
#include "base/thread.h"
#include "kube/asker.h"

/* A new Service gets its address a little later. */
#define FIRST_PAUSE_MS 1000
#define LAST_PAUSE_MS 16000

struct balancer {
	struct asker *asker;
	const char *name;
	pthread_t thread;
	sem_t wake;
	atomic_bool stop;
	json_t *_Atomic newest;
};

/* A failure leaves the last answer in force. */
static void *balancer_main(void *arg)
{
	struct balancer *b = arg;
	uint64_t pause_ms = 0;

	while (!atomic_load(&b->stop)) {
		struct err e = {0};
		json_t *service;

		if (asker_get(b->asker, "services", b->name, &service, &e) ==
		    E_OK)
			json_decref(atomic_exchange(&b->newest, service));
		pause_ms =
		    backoff_next_ms(pause_ms, FIRST_PAUSE_MS, LAST_PAUSE_MS);
		thread_pause(&b->wake, (unsigned)pause_ms);
	}
	return NULL;
}

static void balancer_free(struct balancer *b)
{
	json_decref(balancer_take(b));
	asker_close(b->asker);
	sem_destroy(&b->wake);
	free(b);
}

enum code balancer_start(struct balancer **out, const char *server,
    const char *credentials, const char *name, struct err *e)
{
	struct balancer *b = calloc(1, sizeof(*b));
	enum code rc;

	*out = NULL;
	if (b == NULL)
		return err_nomem(e);
	b->name = name;
	sem_init(&b->wake, 0, 0);
	if ((rc = asker_open(&b->asker, server, credentials, e)) == E_OK) {
		asker_give_up_when(b->asker, &b->stop);
		rc = thread_start(&b->thread, balancer_main, b, e);
	}
	if (rc == E_OK)
		*out = b;
	else
		balancer_free(b);
	return rc;
}

void balancer_stop(struct balancer *b)
{
	if (b == NULL)
		return;
	atomic_store(&b->stop, true);
	sem_post(&b->wake);
	pthread_join(b->thread, NULL);
	balancer_free(b);
}

json_t *balancer_take(struct balancer *b)
{
	return atomic_exchange(&b->newest, NULL);
}
