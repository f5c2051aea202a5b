/* period.c -- Reads --since and --until. */
#include "cli/term/period.h"

#include "base/clock.h"
#include "base/text.h"
#include "base/when.h"

static enum code read_until(const char *text, uint64_t *out_ms, struct err *e)
{
	struct err why;

	return when_until(span_str(text), clock_unix_ms(), out_ms, &why) == E_OK
		   ? E_OK
		   : cli_usage(e, "%s", why.text);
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
