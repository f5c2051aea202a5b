/* journal_record.h -- What a record of the journal holds: a certificate or a
 * revocation, as the log entry that it would have been.  Any thread. */
#ifndef QUORATE_STORE_JOURNAL_RECORD_H
#define QUORATE_STORE_JOURNAL_RECORD_H

#include "ca/apply/offline.h"
#include "store/journal.h"
#include "wire/wire.h"

struct journaled {
	struct span raw;           /* the entry's bytes */
	struct ca_entry entry;     /* CA_ISSUE or CA_ADMIN */
	struct ca_lineage lineage; /* of a certificate */
	struct span signed_msg;    /* of a revocation */
	/* What those borrow from. */
	struct buf bytes;
	struct wire_memory *mem;
};

/* These append to out; a failure shows in buf_check(out). */
void journaled_write_issue(
    struct buf *out, const struct ca_lineage *lineage, struct span entry);
void journaled_write_revocation(
    struct buf *out, struct span signed_msg, struct span entry);

/* Errors: as journal_get.  *out is for journaled_free, or NULL. */
enum code journaled_read(struct journal *j, size_t at, struct journaled **out,
    struct err *e) MUST_CHECK;
void journaled_free(struct journaled *r); /* NULL is fine */

/* Has it taken effect in that state? */
bool journaled_is_logged(const struct journaled *r, const struct ca *ca);
/* Appends its entry with a new stamp. */
enum code journaled_restamp(const struct journaled *r, uint64_t time_ms,
    uint64_t proposer, struct buf *out, struct err *e) MUST_CHECK;

#endif
