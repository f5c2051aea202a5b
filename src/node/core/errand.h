/* errand.h -- work for somebody outside, done again and again on a thread of
 * its own: the node loop never waits for it.  What keeps failing is an alarm.
 */
#ifndef QUORATE_NODE_ERRAND_H
#define QUORATE_NODE_ERRAND_H

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>

#include "base/metrics.h"

#define ERRAND_PATIENCE_MS 5000 /* of failures, before the alarm */
#define ERRAND_HANGS_MS 120000 /* no run takes so long while it works */

struct errand {
	/* Once more after *pause_ms, and when stop is set: then for as long as
	 * it wants no pause, two seconds at most. */
	enum code (*run)(void *arg, unsigned *pause_ms, struct err *e);
	void *arg;
	enum metric failing;    /* a gauge: 1 during the alarm */
	atomic_bool stop, late; /* late: those two seconds are over */
	/* errand.c's own */
	bool runs;
	atomic_uint_fast64_t began_ms; /* of the run under way; or 0 */
	pthread_t thread;
	sem_t wake, ended;
	pthread_mutex_t lock;
	char alarm[ERR_TEXT_MAX]; /* under lock; empty: none */
};

/* All by the node loop.  One that was never started has no alarm, and stops. */
enum code errand_start(struct errand *r, struct err *e) MUST_CHECK;
bool errand_alarm(struct errand *r, char *why, size_t size);
uint64_t errand_busy_ms(struct errand *r); /* 0 between two runs */
void errand_stop(struct errand *r);

#endif
