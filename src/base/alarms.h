/* alarms.h -- The rows of alarms.def.  An alarm is raised with one of them, so
 * none can lack an action or a runbook.  Any thread. */
#ifndef QUORATE_BASE_ALARMS_H
#define QUORATE_BASE_ALARMS_H

enum alarm_kind {
#define ALARM(symbol, runbook, action) ALARM_##symbol,
#include "base/alarms.def"
#undef ALARM
	ALARM_KINDS
};

struct alarm_advice {
	const char *kind;    /* the symbol */
	const char *runbook; /* its path in the manual, with an anchor */
	const char *action;
};

/* The result is static. */
const struct alarm_advice *alarm_advice(enum alarm_kind kind);

#endif
