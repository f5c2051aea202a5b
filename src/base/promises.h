/* promises.h -- Whether a node keeps each row of promises.def.  Any thread. */
#ifndef QUORATE_BASE_PROMISES_H
#define QUORATE_BASE_PROMISES_H

#include <stdint.h>

enum promise_kind {
#define PROMISE(symbol, broken) PROMISE_##symbol,
#include "base/promises.def"
#undef PROMISE
	PROMISE_KINDS
};

/* The numbers are part of the peer messages. */
enum promise_state { KEPT_NOT_MADE, KEPT_YES, KEPT_NO, KEPT_UNKNOWN };

#define PROMISE_ALARM_MAX 31
#define PROMISE_CAUSE_MAX 255

struct promise {
	enum promise_state kept;
	uint64_t age_ms; /* of the evidence */
	/* The row of alarms.def that explains a no; or empty. */
	char alarm[PROMISE_ALARM_MAX + 1];
	char cause[PROMISE_CAUSE_MAX + 1]; /* empty if it is kept */
};

/* All zero: the node runs a release that makes none. */
struct promises {
	struct promise of[PROMISE_KINDS];
};

/* The results are static. */
const char *promise_name(enum promise_kind kind);
const char *promise_broken(enum promise_kind kind);
const char *kept_word(enum promise_state kept);

#endif
