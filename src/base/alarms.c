/* alarms.c -- The table of alarms.def. */
#include "base/alarms.h"

static const struct alarm_advice rows[ALARM_KINDS] = {
#define ALARM(symbol, runbook, action)                                         \
	{#symbol, "docs/runbooks/" runbook, action},
#include "base/alarms.def"
#undef ALARM
};

const struct alarm_advice *alarm_advice(enum alarm_kind kind)
{
	return &rows[kind];
}
