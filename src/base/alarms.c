/* alarms.c -- The table of alarms.def. */
#include "base/alarms.h"

#include <string.h>

static const struct alarm_advice rows[ALARM_KINDS] = {
#define ALARM_ROW(                                                             \
    symbol, kind, is_layer, effect, breaks, runbook, messages, action)         \
	{is_layer, EFFECT_##effect, BREAKS_##breaks, #symbol, #kind,           \
	    "docs/runbooks/" runbook, messages, action},
#include "base/alarms.def"
#undef ALARM_ROW
};

const struct alarm_advice *alarm_advice(enum alarm_kind kind)
{
	return &rows[kind];
}

const struct alarm_advice *alarm_find(const char *symbol)
{
	for (size_t i = 0; i < ALARM_KINDS; i++)
		if (strcmp(rows[i].symbol, symbol) == 0)
			return &rows[i];
	return NULL;
}

const struct alarm_advice *alarm_layer_of(const struct promise *p)
{
	const struct alarm_advice *a =
	    p->kept == KEPT_NO ? alarm_find(p->alarm) : NULL;

	return a != NULL && a->is_layer ? a : NULL;
}

/* The layers are the first rows. */
bool alarm_outranks(const struct alarm_advice *a, const struct alarm_advice *b)
{
	if (b == NULL)
		return true;
	return a->is_layer || b->is_layer ? a < b : a->effect > b->effect;
}

enum alarm_effect alarm_effect_of(const char *kind)
{
	const struct alarm_advice *a = alarm_find(kind);

	return a != NULL ? a->effect : EFFECT_NONE;
}
