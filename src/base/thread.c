#include "base/thread.h"

#include <signal.h>
#include <time.h>
#include <string.h>

enum code thread_start(
    pthread_t *out, void *(*run)(void *arg), void *arg, struct err *e)
{
	sigset_t all, old;
	int rc;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	rc = pthread_create(out, NULL, run, arg);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	return rc == 0 ? E_OK
		       : err_set(e, E_UNAVAILABLE, "starting a thread: %s",
			     strerror(rc));
}

void thread_pause(sem_t *wake, unsigned ms)
{
	struct timespec until;

	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_nsec += ms % 1000 * 1000000L;
	until.tv_sec += ms / 1000 + until.tv_nsec / 1000000000L;
	until.tv_nsec %= 1000000000L;
	(void)sem_clockwait(wake, CLOCK_MONOTONIC, &until);
}
