#include "base/log_event.h"

#include <errno.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static const char *const names[] = {"debug", "info", "warn", "error"};
static const struct {
	enum log_level level;
	const char *name;
} events[] = {
#define EVENT(name, level, meaning) {level, #name},
#include "base/events.def"
#undef EVENT
};
/* Peers and clients cause events, and must not fill a disk with them. */
#define WINDOW_S 10
#define LINES_MAX 100 /* of one event in that time */
static struct {
	atomic_llong window;
	atomic_uint lines;
} written[EVENT_COUNT];
static enum log_level floor_level = LOG_INFO;
static const char *process_name = "quorate";

void log_setup(enum log_level least, const char *process)
{
	floor_level = least;
	process_name = process;
}

/* Copy src to dst with everything but printable ASCII as \xNN. */
static size_t escape(char *dst, size_t room, const char *src)
{
	size_t n = 0;

	for (; *src != '\0' && n + 5 < room; src++) {
		unsigned char c = (unsigned char)*src;

		if (c >= 0x20 && c < 0x7f)
			dst[n++] = (char)c;
		else
			n += (size_t)snprintf(dst + n, room - n, "\\x%02x", c);
	}
	dst[n] = '\0';
	return n;
}

/* How many of this event there are by now, with this one. */
static unsigned count(enum event_name event, time_t now_s)
{
	long long window = now_s / WINDOW_S;

	if (atomic_exchange(&written[event].window, window) != window)
		atomic_store(&written[event].lines, 0);
	return atomic_fetch_add(&written[event].lines, 1) + 1;
}

void log_event(enum event_name event, const char *fmt, ...)
{
	enum log_level level = events[event].level;
	char text[1024], line[4096];
	struct timespec now;
	struct tm tm;
	size_t n;
	unsigned so_many;
	const char *end;
	int saved = errno;
	va_list ap;

	if (level < floor_level)
		return;
	clock_gettime(CLOCK_REALTIME, &now);
	if ((so_many = count(event, now.tv_sec)) > LINES_MAX)
		return;
	gmtime_r(&now.tv_sec, &tm);
	n = strftime(line, sizeof(line), "%Y-%m-%dT%H:%M:%S", &tm);
	n += (size_t)snprintf(line + n, sizeof(line) - n, ".%03ldZ %s %s %s ",
	    now.tv_nsec / 1000000, names[level], process_name,
	    events[event].name);
	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	end = so_many == LINES_MAX ? " muted=yes\n" : "\n";
	n += escape(line + n, sizeof(line) - n - strlen(end), text);
	memcpy(line + n, end, strlen(end));
	n += strlen(end);
	/* one write: lines of several threads do not mix */
	if (write(STDERR_FILENO, line, n) < 0) {
		/* nowhere left to say so */
	}
	errno = saved;
}
