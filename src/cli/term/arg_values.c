/* arg_values.c -- Reads the numbers, durations and times that options have. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/values.h"
#include "ca/model/levels.h"
#include "cli/cli.h"

enum code cli_number(const char *text, uint64_t *out, struct err *e)
{
	char *end;

	errno = 0;
	*out = strtoull(text, &end, 10);
	if (text[0] < '0' || text[0] > '9' || *end != '\0' || errno != 0)
		return cli_usage(e, "\"%s\" is not a whole number", text);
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
	    "\"%s\" is not a duration%s; write, for example, 90s, 15m, "
	    "1h30m or 7d",
	    text, is_one ? " of whole seconds" : "");
}

size_t cli_sets(
    const struct cli_args *a, const char *set[CLI_SETS_MAX], char listen[64])
{
	const char *v = cli_value(a, "--listen");
	size_t n = 0;

	if (v != NULL) {
		snprintf(listen, 64, "listen=%s", v);
		set[n++] = listen;
	}
	for (size_t i = 0; n < CLI_SETS_MAX; i++) {
		v = cli_nth(a, "--set", i);
		if (v == NULL)
			break;
		set[n++] = v;
	}
	return n;
}
