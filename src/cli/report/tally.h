/* tally.h -- Counts what a log issued, refused and revoked in a period.
 *
 * A revocation names a serial, a holder or a selection, and the state forgets
 * the certificates that it took once they expire.  So the tally remembers the
 * unexpired certificates, and applies each revocation to them. */
#ifndef QUORATE_CLI_REPORT_TALLY_H
#define QUORATE_CLI_REPORT_TALLY_H

#include <jansson.h>

#include "ca/tlog/tlog.h"
#include "cli/term/period.h"

#define TALLY_GROUPS_MAX 1000 /* the last one has all others */
#define TALLY_REASONS (CA_REASON_PRIVILEGE_WITHDRAWN + 1)

/* A cluster, or certificates that have none. */
struct tally_group {
	char name[2 * CA_NAME_MAX];
	uint64_t issued, offline, refused, revoked, longest_s;
};

struct tally_counts {
	struct tally_group groups[TALLY_GROUPS_MAX];
	size_t groups_n;
	/* By the number of the bit in enum ca_key_kind. */
	uint64_t leaf_keys[CA_KEY_KINDS], issuer_keys[CA_KEY_KINDS];
	uint64_t reasons[TALLY_REASONS];
	uint64_t by_holder, by_issuer; /* of the revoked; the latter have no
					  reason */
	struct suspensions suspended;  /* at the end of the period */
};

struct tally;

struct tally *tally_new(const struct period *p); /* NULL: out of memory */
void tally_free(struct tally *t);                /* NULL is fine */

/* Each record, in order: log->last.  trust: before it; NULL for the first. */
enum code tally_take(struct tally *t, const struct ca_view *trust,
    const struct tlog_reader *log, struct err *e) MUST_CHECK;
const struct tally_counts *tally_counts(const struct tally *t);

#endif
