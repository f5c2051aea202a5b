/* when.c -- See when.h. */
#include "base/when.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "base/text_file.h"
#include "base/values.h"

#define DAY_MS 86400000ULL
/* September 2001 as a Unix time, and 31 years as an age. */
#define UNIX_LEAST_S 1000000000ULL

static bool is_date(char out[WHEN_DATE_SIZE], unsigned year, unsigned month,
    unsigned day, uint64_t latest_ms)
{
	uint64_t ms;

	snprintf(out, WHEN_DATE_SIZE, "%04u-%02u-%02u", year, month, day);
	return time_read(span_str(out), &ms) && ms <= latest_ms;
}

/* 2026, 202601, 260131, 31012026 or 01312026. */
static bool could_be_date(
    char out[WHEN_DATE_SIZE], unsigned n, size_t digits, uint64_t latest_ms)
{
	unsigned high = n / 10000, mid = n / 100 % 100, low = n % 100;

	if (digits == 6)
		return is_date(out, n / 100, low, 1, latest_ms) ||
		       is_date(out, 2000 + high, mid, low, latest_ms);
	if (digits == 8)
		return is_date(
			   out, n % 10000, high % 100, high / 100, latest_ms) ||
		       is_date(
			   out, n % 10000, high / 100, high % 100, latest_ms);
	return is_date(out, n, 1, 1, latest_ms + 3660 * DAY_MS);
}

/* A number is an age in seconds, unless it is a date like 20260131 or a Unix
 * time. */
static enum code since_number(uint64_t n, size_t digits, uint64_t now_ms,
    uint64_t *out_ms, char *doubt, struct err *e)
{
	uint64_t latest_ms = now_ms + 366 * DAY_MS;
	char date[WHEN_DATE_SIZE];
	bool refused = n < UNIX_LEAST_S && is_date(date, (unsigned)(n / 10000),
					       (unsigned)(n / 100 % 100),
					       (unsigned)(n % 100), UINT64_MAX);

	if (n < UNIX_LEAST_S && !refused &&
	    could_be_date(date, (unsigned)n, digits, latest_ms)) {
		refused = doubt == NULL;
		if (doubt != NULL)
			memcpy(doubt, date, sizeof(date));
	}
	if (refused)
		return err_set(e, E_INVAL,
		    "%llu is ambiguous: write %s for the date, or %llus for "
		    "that many seconds ago",
		    (unsigned long long)n, date, (unsigned long long)n);
	if (n < UNIX_LEAST_S)
		*out_ms = now_ms - n * 1000;
	else if (n <= latest_ms / 1000)
		*out_ms = n * 1000;
	else if (n >= UNIX_LEAST_S * 1000 && n <= latest_ms)
		*out_ms = n;
	else
		return err_set(e, E_INVAL,
		    "%llu is neither a recent Unix time nor an age; write, for "
		    "example, 2026-01-31T08:00:00Z or 7d",
		    (unsigned long long)n);
	return E_OK;
}

enum code when_since(struct span text, uint64_t now_ms, uint64_t *out_ms,
    char *doubt, struct err *e)
{
	struct span s = text_trim(text);
	uint64_t n;

	if (text_is(s, "today") || text_is(s, "yesterday")) {
		*out_ms = now_ms - now_ms % DAY_MS;
		*out_ms -= text_is(s, "today") ? 0 : DAY_MS;
		return E_OK;
	}
	if (time_read(s, out_ms))
		return E_OK;
	if (decimal_read(s, &n))
		return since_number(n, s.len, now_ms, out_ms, doubt, e);
	if (s.len > 0 && s.p[s.len - 1] > '9' && duration_read(s, &n)) {
		*out_ms = n < now_ms ? now_ms - n : 0;
		return E_OK;
	}
	return err_set(e, E_INVAL,
	    "\"%.*s\" is not a time, or no such day exists; write, for "
	    "example, 2h, 7d, yesterday, 2026-01-31 or 2026-01-31T08:00 (UTC)",
	    SPAN_ARG(s));
}

/* "Until March 31" would otherwise lose that day, and nobody would notice. */
static bool is_a_day(struct span s)
{
	uint64_t ms;

	return text_is(s, "today") || text_is(s, "yesterday") ||
	       (time_read(s, &ms) && memchr(s.p, ':', s.len) == NULL);
}

enum code when_until(struct span text, uint64_t now_ms, uint64_t *out_ms,
    char *doubt, struct err *e)
{
	enum code rc = when_since(text, now_ms, out_ms, doubt, e);

	if (is_a_day(text_trim(text)))
		*out_ms += DAY_MS - 1;
	if (*out_ms == 0)
		*out_ms = 1;
	return rc;
}
