/* log_json.h -- An event as one line of JSON.  For log_event.c.  Does not
 * allocate, so the signer and a process without memory can use it. */
#ifndef QUORATE_BASE_LOG_JSON_H
#define QUORATE_BASE_LOG_JSON_H

#include "base/buf.h"

/* PIPE_BUF: a longer write may be interleaved with another thread's. */
#define LOG_JSON_MAX 4096

struct log_line {
	const char *time, *level, *process, *event; /* need no escaping */
	const char *format; /* the caller's key=%s pairs */
	const char *text;   /* what printf made of it */
	/* The same, except at the spaces and quotes that are the format's own
	 * and not a value's. */
	const char *marked;
	bool cut; /* text lacks its end */
	bool muted;
};

/* A value is a number if its format is one decimal conversion, and otherwise a
 * string.  The line is ASCII; a byte that is not UTF-8 becomes the four
 * characters \xNN.  Returns the length, with the newline. */
size_t log_json(char out[LOG_JSON_MAX], const struct log_line *l);

#endif
