/* alarms.h -- The rows of alarms.def.  An alarm is raised with one of them, so
 * none can lack an action or a runbook.  Any thread. */
#ifndef QUORATE_BASE_ALARMS_H
#define QUORATE_BASE_ALARMS_H

#include <stdbool.h>

#include "base/promises.h"

enum alarm_kind {
#define ALARM_ROW(symbol, ...) ALARM_##symbol,
#include "base/alarms.def"
#undef ALARM_ROW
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

/* The promises that a node does not keep while it raises the alarm, as bits.
 * An alarm that every node derives from the log breaks none. */
enum alarm_breaks {
	BREAKS_NONE = 0,
	BREAKS_ISSUANCE = 1 << PROMISE_issuance,
	BREAKS_REVOCATION = 1 << PROMISE_revocation,
	BREAKS_STORE = BREAKS_ISSUANCE | BREAKS_REVOCATION,
	BREAKS_PROXIES = 1 << PROMISE_proxies,
	BREAKS_PEERS = 1 << PROMISE_peers,
	BREAKS_RECOVERY = 1 << PROMISE_recovery,
	BREAKS_UPKEEP = 1 << PROMISE_upkeep
};

struct alarm_advice {
	bool is_layer;
	enum alarm_effect effect;
	enum alarm_breaks breaks;
	const char *symbol;
	const char *kind;     /* as JSON and metrics have it */
	const char *runbook;  /* its path in the manual, with an anchor */
	const char *messages; /* how they read, for the manual */
	const char *action;
};

/* The result is static. */
const struct alarm_advice *alarm_advice(enum alarm_kind kind);
/* By its symbol.  NULL: this release does not know it. */
const struct alarm_advice *alarm_find(const char *symbol);
/* The layer whose failure has broken that promise; or NULL. */
const struct alarm_advice *alarm_layer_of(const struct promise *p);
/* Should a be named rather than b, which may be NULL? */
bool alarm_outranks(const struct alarm_advice *a, const struct alarm_advice *b);
/* EFFECT_NONE for a kind that this release does not know. */
enum alarm_effect alarm_effect_of(const char *kind);

#endif
