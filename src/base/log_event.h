/* log_event.h -- diagnostics: one line an event, a stable name, key=value; the
 * events are the rows of events.def.  Thread-safe.  What a peer supplied is
 * escaped here, never by the caller: control bytes and non-ASCII become
 * \xNN, as does a space outside quotes, and a quote or backslash gets a
 * backslash. */
#ifndef QUORATE_BASE_LOG_EVENT_H
#define QUORATE_BASE_LOG_EVENT_H

#include <stdint.h>

#include "base/err.h"

enum log_level { LOG_DEBUG, LOG_INFO, LOG_WARN, LOG_ERROR };
enum log_format { LOG_TEXT, LOG_JSON };

enum event_name {
#define EVENT(name, level, meaning) EV_##name,
#include "base/events.def"
#undef EVENT
	EVENT_COUNT
};

/* Least level written (default LOG_INFO), and this process's name. */
void log_setup(enum log_level least, const char *process);
/* Default LOG_TEXT.  Set it before threads start; a forked signer keeps it. */
void log_set_format(enum log_format format);
/* A line on stderr: time level process event key=value...  Of one event there
 * are at most 100 in ten seconds; the last of them says muted=yes.
 *
 * fmt is key=value pairs and nothing else, with quotes around a value that has
 * spaces.  In JSON each pair is a member (log_json.h), so a key has the same
 * type in every event, and is none of time, level, process and event. */
void log_event(enum event_name event, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* The same for an event that clients cause.  In ten seconds each cause has 100
 * lines, of which one source has 5, or all at LOG_DEBUG.  cause must not
 * contain text that a client chose; source, which names the client, may. */
void log_event_by_cause(enum event_name event, const char *cause,
    const char *source, const char *fmt, ...) PRINTF_LIKE(4, 5);
/* When standard error last refused a line, by clock_mono_ms; 0: never.  No
 * caller waits for a reader. */
uint64_t log_dropped_ms(void);
/* Why the process exits at once: a plain line, or in JSON the event "ended".
 * Does not allocate. */
void log_last_words(enum code rc, const char *why);

#endif
