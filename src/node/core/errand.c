#include "node/core/errand.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/shown.h"
#include "base/thread.h"

#define LAST_MS 2000

static void set_alarm(struct errand *r, const char *why)
{
	if (r->alarm[0] == '\0' && why[0] != '\0')
		log_event(EV_outside_failing, "why=\"%s\"", why);
	else if (r->alarm[0] != '\0' && why[0] == '\0')
		log_event(EV_outside_back, "was=\"%s\"", r->alarm);
	pthread_mutex_lock(&r->lock);
	text_fit(r->alarm, sizeof(r->alarm), "%s", why);
	metric_set(r->failing, why[0] != '\0');
	pthread_mutex_unlock(&r->lock);
}

static void finish(struct errand *r)
{
	unsigned pause_ms = 0;
	struct err e = {0};

	while (pause_ms == 0 && !atomic_load(&r->late))
		if (r->run(r->arg, &pause_ms, &e) != E_OK)
			return;
}

static void *errand_main(void *arg)
{
	struct errand *r = arg;
	uint64_t good_ms = clock_mono_ms();

	while (!atomic_load(&r->stop)) {
		unsigned pause_ms = 0;
		struct err e = {0};
		enum code rc;

		atomic_store(&r->began_ms, clock_mono_ms());
		rc = r->run(r->arg, &pause_ms, &e);
		atomic_store(&r->began_ms, 0);
		if (rc == E_OK) {
			good_ms = clock_mono_ms();
			set_alarm(r, "");
		} else if (clock_mono_ms() - good_ms >= ERRAND_PATIENCE_MS) {
			set_alarm(r, e.text);
		}
		thread_pause(&r->wake, pause_ms);
	}
	finish(r);
	sem_post(&r->ended);
	return NULL;
}

enum code errand_start(struct errand *r, struct err *e)
{
	enum code rc;

	pthread_mutex_init(&r->lock, NULL);
	sem_init(&r->wake, 0, 0);
	sem_init(&r->ended, 0, 0);
	rc = thread_start(&r->thread, errand_main, r, e);
	r->runs = rc == E_OK;
	return rc;
}

bool errand_alarm(struct errand *r, char *why, size_t size)
{
	if (!r->runs)
		return false;
	pthread_mutex_lock(&r->lock);
	snprintf(why, size, "%s", r->alarm);
	pthread_mutex_unlock(&r->lock);
	return why[0] != '\0';
}

uint64_t errand_busy_ms(struct errand *r)
{
	uint64_t began_ms = atomic_load(&r->began_ms);

	return began_ms != 0 ? clock_mono_ms() - began_ms : 0;
}

void errand_stop(struct errand *r)
{
	if (!r->runs)
		return;
	atomic_store(&r->stop, true);
	sem_post(&r->wake);
	thread_pause(&r->ended, LAST_MS);
	atomic_store(&r->late, true);
	pthread_join(r->thread, NULL);
	sem_destroy(&r->wake);
	sem_destroy(&r->ended);
	pthread_mutex_destroy(&r->lock);
	r->runs = false;
}
