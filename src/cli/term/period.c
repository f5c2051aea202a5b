/* period.c -- Reads --since and --until. */
#include "cli/term/period.h"

#include "base/clock.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/when.h"

typedef enum code bound_reader(struct span text, uint64_t now_ms,
    uint64_t *out_ms, char *doubt, struct err *e);

static enum code read_bound(const struct cli_args *a, const char *option,
    bound_reader *read, uint64_t *out_ms, struct err *e)
{
	const char *text = cli_value(a, option);
	char date[WHEN_DATE_SIZE];
	struct err why;

	return text == NULL || read(span_str(text), clock_unix_ms(), out_ms,
				   date, &why) == E_OK
		   ? E_OK
		   : cli_usage(e, "%s", why.text);
}

static void warn_if_date(const struct cli_args *a, const char *option)
{
	const char *text = cli_value(a, option);
	char date[WHEN_DATE_SIZE] = "";
	struct span number;
	uint64_t ms;

	if (text == NULL)
		return;
	number = text_trim(span_str(text));
	if (when_since(number, clock_unix_ms(), &ms, date, NULL) == E_OK &&
	    date[0] != '\0')
		(void)fprintf(a->err,
		    "quorate: warning: %s %.*s means %.*s seconds ago. For the "
		    "date, write %s.\n",
		    option, SPAN_ARG(number), SPAN_ARG(number), date);
}

void period_warn(const struct cli_args *a)
{
	warn_if_date(a, "--since");
	warn_if_date(a, "--until");
}

enum code period_since(
    const struct cli_args *a, uint64_t *out_ms, struct err *e)
{
	return read_bound(a, "--since", when_since, out_ms, e);
}

enum code period_read(
    const struct cli_args *a, struct period *out, struct err *e)
{
	char from[32], to[32];
	enum code rc;

	*out = (struct period){0};
	if ((rc = period_since(a, &out->since_ms, e)) == E_OK)
		rc = read_bound(a, "--until", when_until, &out->until_ms, e);
	if (rc != E_OK || out->until_ms == 0 || out->since_ms <= out->until_ms)
		return rc;
	time_text_s(from, out->since_ms / 1000);
	time_text_s(to, out->until_ms / 1000);
	return cli_usage(
	    e, "--until (%s) is before --since (%s): swap them", to, from);
}
