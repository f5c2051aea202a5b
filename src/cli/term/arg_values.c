/* arg_values.c -- Reads the numbers, durations and times that options have. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/values.h"
#include "ca/model/levels.h"
#include "cli/cli.h"

#define DAY_MS 86400000ULL
/* September 2001 as a Unix time, and 31 years as an age. */
#define UNIX_LEAST_S 1000000000ULL

enum code cli_number(const char *text, uint64_t *out, struct err *e)
{
	char *end;

	errno = 0;
	*out = strtoull(text, &end, 10);
	if (text[0] < '0' || text[0] > '9' || *end != '\0' || errno != 0)
		return cli_usage(e, "\"%.40s\" is not a whole number", text);
	return E_OK;
}

enum code cli_level(const struct cli_args *a, uint32_t *out, struct err *e)
{
	const char *v = cli_value(a, "--level");
	uint64_t level;

	if (v == NULL)
		return E_OK;
	if (cli_number(v, &level, NULL) != E_OK || level < CA_LEVEL_1_0 ||
	    level > ca_level_max())
		return cli_usage(e,
		    "--level \"%s\" is not a feature level; write a number "
		    "from %u to %u",
		    v, CA_LEVEL_1_0, ca_level_max());
	*out = (uint32_t)level;
	return E_OK;
}

enum code cli_duration(const char *text, uint64_t *out_s, struct err *e)
{
	uint64_t ms;
	bool is_one = duration_read(span_str(text), &ms);

	*out_s = ms / 1000;
	if (is_one && ms % 1000 == 0)
		return E_OK;
	return cli_usage(e,
	    "\"%.40s\" is not a duration%s; write, for example, 90s, 15m, "
	    "1h30m or 7d",
	    text, is_one ? " of whole seconds" : "");
}

/* A number is an age in seconds, unless it could be a date or a Unix time. */
static enum code since_number(
    uint64_t n, uint64_t now_ms, uint64_t *out_ms, struct err *e)
{
	uint64_t latest_ms = now_ms + 366 * DAY_MS;
	char date[32];

	snprintf(date, sizeof(date), "%04u-%02u-%02u", (unsigned)(n / 10000),
	    (unsigned)(n / 100 % 100), (unsigned)(n % 100));
	if (n < UNIX_LEAST_S && time_read(span_str(date), out_ms))
		return cli_usage(e,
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
		return cli_usage(e,
		    "%llu is neither a recent Unix time nor an age; write, for "
		    "example, 2026-01-31T08:00:00Z or 7d",
		    (unsigned long long)n);
	return E_OK;
}

enum code cli_since(const char *text, uint64_t *out_ms, struct err *e)
{
	struct span s = text_trim(span_str(text));
	uint64_t now_ms = clock_unix_ms(), n;

	if (text_is(s, "today") || text_is(s, "yesterday")) {
		*out_ms = now_ms - now_ms % DAY_MS;
		*out_ms -= text_is(s, "today") ? 0 : DAY_MS;
		return E_OK;
	}
	if (time_read(s, out_ms))
		return E_OK;
	if (decimal_read(s, &n))
		return since_number(n, now_ms, out_ms, e);
	if (s.len > 0 && s.p[s.len - 1] > '9' && duration_read(s, &n)) {
		*out_ms = n < now_ms ? now_ms - n : 0;
		return E_OK;
	}
	return cli_usage(e,
	    "\"%.40s\" is not a time, or no such day exists; write, for "
	    "example, 2h, 7d, yesterday, 2026-01-31 or 2026-01-31T08:00 (UTC)",
	    text);
}
