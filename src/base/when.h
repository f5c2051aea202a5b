/* when.h -- Reads the bounds of a period, for the command and the web UI: a
 * time, an age, a Unix time, today or yesterday.  Pure.  Errors: E_INVAL. */
#ifndef QUORATE_BASE_WHEN_H
#define QUORATE_BASE_WHEN_H

#include "base/buf.h"

#define WHEN_DATE_SIZE 32

/* An age in seconds such as 2026 could also be a date, which is then written to
 * doubt (WHEN_DATE_SIZE bytes).  A caller that cannot warn passes NULL, and
 * gets an error. */
enum code when_since(struct span text, uint64_t now_ms, uint64_t *out_ms,
    char *doubt, struct err *e) MUST_CHECK;
/* A day includes all of it.  The result is never 0, which means no bound. */
enum code when_until(struct span text, uint64_t now_ms, uint64_t *out_ms,
    char *doubt, struct err *e) MUST_CHECK;

#endif
