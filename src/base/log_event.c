#include "base/log_event.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/crc32c.h"
#include "base/log_json.h"
#include "base/metrics.h"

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
#define LINES_MAX 100      /* of one event, or one cause of it, in that time */
#define SOURCE_LINES_MAX 5 /* of one source among those */
#define CAUSES_MAX 512
struct tally {
	atomic_llong window;
	atomic_uint lines;
};
static struct tally written[EVENT_COUNT];
static struct cause {
	atomic_ullong key; /* 0: free; set once */
	struct tally written;
	atomic_uint sources[LINES_MAX]; /* a hash for each line of the window */
} causes[CAUSES_MAX];
static atomic_uint_fast64_t dropped_ms;
static enum log_level floor_level = LOG_INFO;
static enum log_format line_format = LOG_TEXT;
static const char *process_name = "quorate";

void log_setup(enum log_level least, const char *process)
{
	floor_level = least;
	process_name = process;
}

void log_set_format(enum log_format format)
{
	line_format = format;
}

#define TEXT_MAX 1024
#define LINE_SIZE (4 * TEXT_MAX + 256)
_Static_assert(LINE_SIZE >= LOG_JSON_MAX, "a line has room for either format");
#define OWN_QUOTE '\''
#define OWN_SPACE '_'

/* The format with other characters for its quotes and spaces.  Where the two
 * results differ, the character is the format's own and not a value's. */
static void mark_format(char out[TEXT_MAX], const char *fmt)
{
	size_t n = 0;

	for (; fmt[n] != '\0' && n + 1 < TEXT_MAX; n++)
		out[n] = fmt[n] == '"'   ? OWN_QUOTE
			 : fmt[n] == ' ' ? OWN_SPACE
					 : fmt[n];
	out[n] = '\0';
}

/* Copies src so that no value can end its field or its line.  dst has room for
 * four times TEXT_MAX. */
static size_t escape(char *dst, const char *src, const char *marked)
{
	bool quoted = false;
	size_t n = 0;

	for (; *src != '\0'; src++, marked++) {
		unsigned char c = (unsigned char)*src;
		bool own = *src != *marked;

		if (own && c == '"')
			quoted = !quoted;
		if (!own && (c == '"' || c == '\\'))
			dst[n++] = '\\';
		if (c < 0x20 || c > 0x7e || (c == ' ' && !own && !quoted))
			n += (size_t)snprintf(dst + n, 5, "\\x%02x", c);
		else
			dst[n++] = (char)c;
	}
	if (quoted) /* it was cut short */
		dst[n++] = '"';
	return n;
}

/* How many lines there are by now, with this one. */
static unsigned count(struct tally *t, time_t now_s)
{
	long long window = now_s / WINDOW_S;

	if (atomic_exchange(&t->window, window) != window)
		atomic_store(&t->lines, 0);
	return atomic_fetch_add(&t->lines, 1) + 1;
}

/* Causes that find the table full share one entry. */
static struct cause *cause_of(enum event_name event, const char *cause)
{
	static struct cause overflow;
	uint64_t key =
	    ((uint64_t)event + 1) << 32 | crc32c(0, cause, strlen(cause));

	for (size_t i = 0; i < CAUSES_MAX; i++) {
		size_t at = (key + i) % CAUSES_MAX;
		unsigned long long found = 0;

		if (atomic_compare_exchange_strong(
			&causes[at].key, &found, key) ||
		    found == key)
			return &causes[at];
	}
	return &overflow;
}

/* How many lines a source has by now, with this one.  Threads that race can
 * miscount a few; the cause's own limit holds regardless. */
static unsigned count_source(struct cause *c, uint32_t source, time_t now_s)
{
	unsigned lines = atomic_load(&c->written.lines), own = 1;

	if (atomic_load(&c->written.window) != now_s / WINDOW_S)
		return own;
	for (unsigned i = 0; i < lines && i < LINES_MAX; i++)
		own += atomic_load(&c->sources[i]) == source;
	return own;
}

static size_t text_line(char out[LINE_SIZE], const struct log_line *l)
{
	const char *end = l->muted ? " muted=yes\n" : "\n";
	size_t n = (size_t)snprintf(out, LINE_SIZE, "%s %s %s %s ", l->time,
	    l->level, l->process, l->event);

	n += escape(out + n, l->text, l->marked);
	/* NOLINTNEXTLINE(*-not-null-terminated-result): it has a length */
	memcpy(out + n, end, strlen(end));
	return n + strlen(end);
}

/* Lines of several threads do not mix, because nearly each is one write.  A
 * pipe with room takes PIPE_BUF bytes without waiting; without room, the line
 * is dropped. */
static void write_line(const char *line, size_t len)
{
	struct pollfd out = {.fd = STDERR_FILENO, .events = POLLOUT};

	while (len > 0) {
		ssize_t n = poll(&out, 1, 0) == 0
				? -1
				: write(out.fd, line, len < PIPE_BUF ? len : PIPE_BUF);

		if (n <= 0) {
			metric_inc(M_log_dropped);
			atomic_store(&dropped_ms, clock_mono_ms());
			return;
		}
		line += n;
		len -= (size_t)n;
	}
}

uint64_t log_dropped_ms(void)
{
	return atomic_load(&dropped_ms);
}

PRINTF_LIKE(4, 0)
static void log_line(enum event_name event, struct timespec now, bool muted,
    const char *fmt, va_list args)
{
	char text[TEXT_MAX], marked[TEXT_MAX], marking[TEXT_MAX];
	char line[LINE_SIZE], time[48];
	struct log_line l = {.time = time,
	    .level = names[events[event].level],
	    .process = process_name,
	    .event = events[event].name,
	    .format = fmt,
	    .text = text,
	    .marked = marked,
	    .muted = muted};
	struct tm tm;
	size_t n;
	int saved = errno;
	va_list ap;

	gmtime_r(&now.tv_sec, &tm);
	n = strftime(time, sizeof(time), "%Y-%m-%dT%H:%M:%S", &tm);
	snprintf(time + n, sizeof(time) - n, ".%03ldZ", now.tv_nsec / 1000000);
	va_copy(ap, args);
	l.cut = vsnprintf(text, sizeof(text), fmt, ap) >= TEXT_MAX;
	va_end(ap);
	mark_format(marking, fmt);
	va_copy(ap, args);
	vsnprintf(marked, sizeof(marked), marking, ap);
	va_end(ap);
	n = line_format == LOG_JSON ? log_json(line, &l) : text_line(line, &l);
	write_line(line, n);
	errno = saved;
}

void log_event(enum event_name event, const char *fmt, ...)
{
	struct timespec now;
	unsigned lines;
	va_list ap;

	if (events[event].level < floor_level)
		return;
	clock_gettime(CLOCK_REALTIME, &now);
	if ((lines = count(&written[event], now.tv_sec)) > LINES_MAX)
		return;
	va_start(ap, fmt);
	log_line(event, now, lines == LINES_MAX, fmt, ap);
	va_end(ap);
}

void log_event_by_cause(enum event_name event, const char *cause,
    const char *source, const char *fmt, ...)
{
	unsigned own_max =
	    floor_level == LOG_DEBUG ? LINES_MAX : SOURCE_LINES_MAX;
	uint32_t hash = crc32c(0, source, strlen(source));
	struct cause *c = cause_of(event, cause);
	struct timespec now;
	unsigned own, lines;
	va_list ap;

	if (events[event].level < floor_level)
		return;
	clock_gettime(CLOCK_REALTIME, &now);
	if ((own = count_source(c, hash, now.tv_sec)) > own_max ||
	    (lines = count(&c->written, now.tv_sec)) > LINES_MAX)
		return;
	atomic_store(&c->sources[lines - 1], hash);
	va_start(ap, fmt);
	log_line(event, now, own == own_max || lines == LINES_MAX, fmt, ap);
	va_end(ap);
}

void log_last_words(enum code rc, const char *why)
{
	char line[TEXT_MAX];

	if (line_format == LOG_JSON) {
		log_event(EV_ended, "code=%s why=\"%s\"", code_name(rc), why);
		return;
	}
	snprintf(line, sizeof(line), "%.40s: %.900s\n", process_name, why);
	write_line(line, strlen(line));
}
