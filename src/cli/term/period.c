/* period.c -- Reads --since and --until. */
#include "cli/term/period.h"

#include "base/text.h"
#include "base/text_file.h"
#include "base/values.h"

#define DAY_MS 86400000ULL

/* "Until March 31" would otherwise lose that day, and nobody would notice. */
static bool is_a_day(const char *text)
{
	struct span s = text_trim(span_str(text));
	uint64_t ms;

	return text_is(s, "today") || text_is(s, "yesterday") ||
	       (s.len == sizeof("2026-01-31") - 1 && time_read(s, &ms));
}

static enum code read_until(const char *text, uint64_t *out_ms, struct err *e)
{
	enum code rc = cli_since(text, out_ms, e);

	if (is_a_day(text))
		*out_ms += DAY_MS - 1;
	if (*out_ms == 0)
		*out_ms = 1;
	return rc;
}

enum code period_read(
    const struct cli_args *a, struct period *out, struct err *e)
{
	const char *since = cli_value(a, "--since");
	const char *until = cli_value(a, "--until");
	char from[32], to[32];
	enum code rc = E_OK;

	*out = (struct period){0};
	if (since != NULL)
		rc = cli_since(since, &out->since_ms, e);
	if (rc == E_OK && until != NULL)
		rc = read_until(until, &out->until_ms, e);
	if (rc != E_OK || until == NULL || out->since_ms <= out->until_ms)
		return rc;
	time_text_s(from, out->since_ms / 1000);
	time_text_s(to, out->until_ms / 1000);
	return cli_usage(
	    e, "--until (%s) is before --since (%s): swap them", to, from);
}
