/* pin_guard.h -- Decides whether a PIN may be presented to a device, which
 * locks after a few wrong ones.  Every presentation, to an HSM or through a KMS
 * program, lies between pin_guard_begin and pin_guard_end.  Not thread-safe. */
#ifndef QUORATE_CLI_PIN_GUARD_H
#define QUORATE_CLI_PIN_GUARD_H

#include <stdatomic.h>

#include "base/sha256.h"
#include "cli/keys/pin_record.h"

#define PIN_GUARD_FAILURES 8

struct pin {
	struct buf text; /* its owner wipes it */
	struct pin_route route;
	bool proven; /* the device has accepted it before */
};

enum pin_result {
	PIN_ACCEPTED,
	PIN_UNTRIED, /* the failure has cost no try */
	PIN_UNCLEAR, /* it may have */
	PIN_REFUSED,
};

struct pin_guard {
	struct pin_failure {
		uint8_t id[SHA256_LEN]; /* of the device and the PIN */
		unsigned count;         /* in a row; 0: the entry is free */
		bool refused;
		uint64_t last_ms; /* monotonic */
		char why[PIN_WHY_MAX];
	} failures[PIN_GUARD_FAILURES];
	uint8_t accepted[SHA256_LEN]; /* the id of the last PIN that was */
	atomic_bool asking; /* a person is typing, so no time limit applies */
};

/* For a guard that another process sees too.  of_node: nobody may be there, as
 * opposed to a command.  Borrows g for good. */
void pin_guard_use(struct pin_guard *g, bool of_node);
bool pin_guard_is_of_node(void);
void pin_guard_asking(bool asking);

/* E_DENIED: the PIN must not be presented, because of how it failed before.
 * After E_OK a PIN that was never accepted counts as PIN_UNCLEAR, in case the
 * process does not survive. */
enum code pin_guard_begin(const struct pin *p, struct err *e) MUST_CHECK;
/* why: what the device said. */
void pin_guard_end(struct pin *p, enum pin_result result, const char *why);

#endif
