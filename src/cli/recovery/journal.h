/* journal.h -- Submits what a removed or dead node did without a quorum: its
 * journal, and then its offline CRLs.  Safe to repeat. */
#ifndef QUORATE_CLI_RECOVERY_JOURNAL_H
#define QUORATE_CLI_RECOVERY_JOURNAL_H

#include "cli/recovery/volume.h"
#include "cli/session/session.h"

/* Starts as {.s = session}. */
struct submission {
	struct session *s;
	uint64_t records, logged, revoked, repeated, refused;
	uint64_t crls, crls_refused;
	struct err why, crl_why; /* the first refusal of each */
	json_t *revocations;     /* in words; the session's */
	json_t *commands;        /* that repeat each of those; likewise */
	bool damaged;
	bool
	    restored; /* an heir has the node's issuers, and signs their CRLs */
};

/* The volume may have nothing to submit, and stays open. */
enum code submission_from(
    struct submission *w, struct volume *v, struct err *e) MUST_CHECK;
void submission_print(FILE *f, const struct submission *w);
json_t *submission_json(const struct submission *w);
/* An error if something was refused or damaged. */
enum code submission_verdict(
    const struct submission *w, struct err *e) MUST_CHECK;

#endif
