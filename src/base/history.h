/* history.h -- Certificates issued and requests refused in each minute of the
 * last hour, summed from the counters that the members report.  Not
 * thread-safe; all zeroes is an empty history. */
#ifndef QUORATE_BASE_HISTORY_H
#define QUORATE_BASE_HISTORY_H

#include "base/buf.h"

#define HISTORY_STEP_S 60
#define HISTORY_STEPS 61 /* a whole hour, and the current minute */
#define HISTORY_MEMBERS 64
/* A member's counters are compared with the previous ones only within this
 * time.  After a longer gap it is unknown in which minute they grew. */
#define HISTORY_GAP_S 5

struct history_counts {
	uint64_t issued, refused;
};

struct history_step {
	uint64_t from_s; /* Unix time */
	struct history_counts counts;
	bool no_quorum; /* at some time during the step */
};

struct history {
	struct history_step steps[HISTORY_STEPS];
	struct history_member {
		uint64_t id, heard_s;
		struct history_counts totals;
	} members[HISTORY_MEMBERS];
};

/* This node is running at that Unix time, with or without a quorum. */
void history_note(struct history *h, uint64_t now_s, bool quorum);
/* A member reports these totals since its own start. */
void history_count(struct history *h, uint64_t now_s, uint64_t member,
    struct history_counts totals);
/* The step that contains that time.  NULL: nothing was noted in it, or it is
 * too old. */
const struct history_step *history_at(const struct history *h, uint64_t at_s);

/* Appends the steps, in the format of docs/reference/formats/disk.md. */
void history_write(const struct history *h, struct buf *out);
/* Replaces h.  False: those are not such bytes, and h is empty. */
bool history_read(struct history *h, struct span bytes);

#endif
