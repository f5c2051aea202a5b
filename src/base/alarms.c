/* alarms.c -- The table of alarms.def. */
#include "base/alarms.h"

#include <string.h>

static const struct alarm_advice rows[ALARM_KINDS] = {
#define ALARM(symbol, effect, runbook, action)                                 \
	{EFFECT_##effect, #symbol, "docs/runbooks/" runbook, action},
#include "base/alarms.def"
#undef ALARM
};

const struct alarm_advice *alarm_advice(enum alarm_kind kind)
{
	return &rows[kind];
}

enum alarm_effect alarm_effect_of(const char *kind)
{
	for (size_t i = 0; i < ALARM_KINDS; i++)
		if (strcmp(rows[i].kind, kind) == 0)
			return rows[i].effect;
	return EFFECT_NONE;
}
