/* history.c -- A ring of minutes.  Each slot has its own time, so a clock that
 * jumps leaves a gap and never moves counts to another minute. */
#include "base/history.h"

#include "base/crc32c.h"

#define CRC_LEN 4

static size_t slot_of(uint64_t at_s)
{
	return (size_t)(at_s / HISTORY_STEP_S % HISTORY_STEPS);
}

const struct history_step *history_at(const struct history *h, uint64_t at_s)
{
	const struct history_step *step = &h->steps[slot_of(at_s)];

	return step->from_s == at_s - at_s % HISTORY_STEP_S ? step : NULL;
}

static struct history_step *current(struct history *h, uint64_t now_s)
{
	struct history_step *step = &h->steps[slot_of(now_s)];

	if (history_at(h, now_s) == NULL)
		*step = (struct history_step){
		    .from_s = now_s - now_s % HISTORY_STEP_S};
	return step;
}

void history_note(struct history *h, uint64_t now_s, bool quorum)
{
	current(h, now_s)->no_quorum |= !quorum;
}

/* That member's slot, or else the one that was heard longest ago. */
static struct history_member *member_slot(struct history *h, uint64_t id)
{
	struct history_member *oldest = &h->members[0];

	for (size_t i = 0; i < HISTORY_MEMBERS; i++) {
		if (h->members[i].id == id)
			return &h->members[i];
		if (h->members[i].heard_s < oldest->heard_s)
			oldest = &h->members[i];
	}
	return oldest;
}

void history_count(struct history *h, uint64_t now_s, uint64_t member,
    struct history_counts totals)
{
	struct history_member *m = member_slot(h, member);
	struct history_counts *sum = &current(h, now_s)->counts;
	struct history_counts before = m->totals;

	if (totals.issued < before.issued || totals.refused < before.refused)
		before = (struct history_counts){0}; /* it has restarted */
	if (m->id == member && now_s <= m->heard_s + HISTORY_GAP_S) {
		sum->issued += totals.issued - before.issued;
		sum->refused += totals.refused - before.refused;
	}
	*m = (struct history_member){member, now_s, totals};
}

void history_write(const struct history *h, struct buf *out)
{
	size_t start = out->len;

	for (size_t i = 0; i < HISTORY_STEPS; i++) {
		buf_add_u64be(out, h->steps[i].from_s);
		buf_add_u64be(out, h->steps[i].counts.issued);
		buf_add_u64be(out, h->steps[i].counts.refused);
		buf_add_u8(out, h->steps[i].no_quorum);
	}
	if (!out->failed)
		buf_add_u32be(out, crc32c(0, out->p + start, out->len - start));
}

/* A step in the wrong slot is harmless: history_at never finds it. */
bool history_read(struct history *h, struct span bytes)
{
	struct reader r;
	uint32_t crc;

	*h = (struct history){0};
	reader_init(&r, bytes);
	for (size_t i = 0; i < HISTORY_STEPS; i++) {
		h->steps[i].from_s = read_u64be(&r);
		h->steps[i].counts.issued = read_u64be(&r);
		h->steps[i].counts.refused = read_u64be(&r);
		h->steps[i].no_quorum = read_u8(&r) != 0;
	}
	crc = read_u32be(&r);
	if (!r.bad && r.left == 0 &&
	    crc == crc32c(0, bytes.p, bytes.len - CRC_LEN))
		return true;
	*h = (struct history){0};
	return false;
}
