/* alarms.h -- The rows of alarms.def.  An alarm is raised with one of them, so
 * none can lack an action or a runbook.  Any thread. */
#ifndef QUORATE_BASE_ALARMS_H
#define QUORATE_BASE_ALARMS_H

enum alarm_kind {
#define ALARM(symbol, effect, runbook, action) ALARM_##symbol,
#include "base/alarms.def"
#undef ALARM
	ALARM_KINDS
};

/* What users of the mesh may notice, from the mildest to the worst. */
enum alarm_effect {
	EFFECT_NONE,
	EFFECT_EXPIRES,   /* connections fail once something has expired */
	EFFECT_WITHHOLDS, /* some requests get no certificate */
	EFFECT_ACCEPTS,   /* proxies accept revoked certificates */
	EFFECT_REJECTS    /* proxies reject valid ones */
};

struct alarm_advice {
	enum alarm_effect effect;
	const char *kind;    /* the symbol */
	const char *runbook; /* its path in the manual, with an anchor */
	const char *action;
};

/* The result is static. */
const struct alarm_advice *alarm_advice(enum alarm_kind kind);
/* EFFECT_NONE for a kind that this release does not know. */
enum alarm_effect alarm_effect_of(const char *kind);

#endif
