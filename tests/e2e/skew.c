/* A clock that is wrong: preloaded, it adds to the time of day what the file
 * SKEW_FILE holds (int64_t, microseconds, little-endian), which may change
 * while the program runs.  A second number, if there is one, is added to the
 * time since boot: that much has really passed, as on a machine that slept.
 * The monotonic clock is left alone.  libfaketime would read its file when
 * asked for the time, which the signer's sandbox does not allow. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define LOOK_US 250000

static _Atomic int64_t *skew_us;
static int (*real_gettime)(clockid_t, struct timespec *);

__attribute__((constructor)) static void skew_open(void)
{
	const char *file = getenv("SKEW_FILE");
	int fd = file == NULL ? -1 : open(file, O_RDONLY | O_CLOEXEC);
	void *p;

	real_gettime = (int (*)(clockid_t, struct timespec *))dlsym(
	    RTLD_NEXT, "clock_gettime");
	if (fd < 0)
		return;
	p = mmap(NULL, 2 * sizeof(*skew_us), PROT_READ, MAP_SHARED, fd, 0);
	close(fd);
	if (p != MAP_FAILED)
		skew_us = p;
}

int clock_gettime(clockid_t clock, struct timespec *out)
{
	int64_t us;

	if (real_gettime == NULL)
		skew_open();
	if (real_gettime(clock, out) != 0)
		return -1;
	if (skew_us == NULL ||
	    (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE &&
		clock != CLOCK_BOOTTIME))
		return 0;
	us = (int64_t)out->tv_sec * 1000000 + out->tv_nsec / 1000 +
	     atomic_load(&skew_us[clock == CLOCK_BOOTTIME]);
	out->tv_sec = us / 1000000;
	out->tv_nsec = us % 1000000 * 1000;
	return 0;
}

int gettimeofday(struct timeval *restrict out, void *restrict zone)
{
	struct timespec now;

	(void)zone;
	if (clock_gettime(CLOCK_REALTIME, &now) != 0)
		return -1;
	out->tv_sec = now.tv_sec;
	out->tv_usec = now.tv_nsec / 1000;
	return 0;
}

time_t time(time_t *out)
{
	struct timespec now;

	if (clock_gettime(CLOCK_REALTIME, &now) != 0)
		return -1;
	if (out != NULL)
		*out = now.tv_sec;
	return now.tv_sec;
}

/* The kernel waits by its own clock: a time of day from above would never come.
 * Nor does it know when this clock is set meanwhile, so a long wait wakes for
 * nothing now and then, as any may.  What is small is of a clock that nobody
 * sets. */
int pthread_cond_timedwait(pthread_cond_t *restrict cond,
    pthread_mutex_t *restrict mutex, const struct timespec *restrict until)
{
	static int (*real_wait)(
	    pthread_cond_t *, pthread_mutex_t *, const struct timespec *);
	struct timespec at;
	int64_t us, look_us;
	int rc;

	if (real_wait == NULL)
		real_wait = (int (*)(pthread_cond_t *, pthread_mutex_t *,
		    const struct timespec *))dlsym(RTLD_NEXT,
		    "pthread_cond_timedwait");
	if (skew_us == NULL || until->tv_sec < 1000000000)
		return real_wait(cond, mutex, until);
	real_gettime(CLOCK_REALTIME, &at);
	look_us = (int64_t)at.tv_sec * 1000000 + at.tv_nsec / 1000 + LOOK_US;
	us = (int64_t)until->tv_sec * 1000000 + until->tv_nsec / 1000 -
	     atomic_load(skew_us);
	if (us > look_us)
		us = look_us;
	at.tv_sec = us / 1000000;
	at.tv_nsec = us % 1000000 * 1000;
	rc = real_wait(cond, mutex, &at);
	return rc == ETIMEDOUT && us == look_us ? 0 : rc;
}
