/* period.h -- The options --since and --until. */
#ifndef QUORATE_CLI_PERIOD_H
#define QUORATE_CLI_PERIOD_H

#include "cli/cli.h"

#define UNTIL_HELP "written as for --since; a day includes all of that day"

/* Both ends are inclusive; 0: that option is not given. */
struct period {
	uint64_t since_ms, until_ms;
};

/* E_INVAL (usage): a time is malformed, or the period ends before it begins. */
enum code period_read(
    const struct cli_args *a, struct period *out, struct err *e) MUST_CHECK;
/* Only --since.  Without that option, *out_ms stays as it is. */
enum code period_since(
    const struct cli_args *a, uint64_t *out_ms, struct err *e) MUST_CHECK;
/* Warns of a number of seconds that could be a date.  It is called once for a
 * command, which may read the options several times. */
void period_warn(const struct cli_args *a);

static inline bool period_ended(const struct period *p, uint64_t time_ms)
{
	return p->until_ms != 0 && time_ms > p->until_ms;
}

static inline bool period_has(const struct period *p, uint64_t time_ms)
{
	return time_ms >= p->since_ms && !period_ended(p, time_ms);
}

#endif
