/* covers.h -- Does this revocation cover this certificate? (ADR 87)
 *
 * A renewal of a covered certificate is covered too.  Callers add that, because
 * only they can find a parent.  Both structs borrow from what they were made
 * of.  No state and no allocation; any thread. */
#ifndef QUORATE_CA_MODEL_COVERS_H
#define QUORATE_CA_MODEL_COVERS_H

#include "ca/model/types.h"

#define COVER_NEVER UINT64_MAX
/* A right clock is at most this far ahead of the log's time. */
#define LATE_AHEAD_MS 60000

struct cover {
	enum ca_revoke_by by;
	enum ca_reason reason;
	struct span what;               /* the serial, or what is blocked */
	const struct ca_select *select; /* CA_REVOKE_MANY */
	uint64_t from_ms;               /* a block began */
	uint64_t until_ms; /* a block was lifted, or a selection received */
};

struct cover_cert {
	struct span serial, issuer, uri, holders, cluster, profile, requester;
	enum ca_leaf_profile kind;
	bool by_agent;
	bool exempt; /* a node's own: only its serial names it */
	uint64_t earliest_ms, latest_ms; /* when it was issued */
};

bool covers(const struct cover *c, const struct cover_cert *cert);

/* holders: as in its record or its struct ca_lineage.  logged_ms: its record's
 * time, or COVER_NEVER while it is only in a journal. */
struct cover_cert cover_cert_of(
    const struct ca_issue *i, struct span holders, uint64_t logged_ms);

/* When a node received an envelope.  The two differ if its clock was wrong. */
struct cover_receipt {
	uint64_t earliest_ms, latest_ms;
};

/* Of a CA_ADMIN entry.  logged_ms: as above. */
struct cover_receipt cover_receipt_of(
    const struct ca_entry *en, uint64_t logged_ms);
/* Two nodes' receipts of one envelope cover what either does. */
struct cover_receipt cover_receipt_join(
    struct cover_receipt a, struct cover_receipt b);
/* For a revocation with a quorum and a certificate that was logged before it:
 * the log's order decides, and no clock. */
#define COVER_AFTERWARD ((struct cover_receipt){COVER_NEVER, COVER_NEVER})

/* A block stands until the caller sets until_ms. */
struct cover cover_of(const struct ca_revoke *r, struct cover_receipt at);

/* Any serial of an EST device covers all of its certificates.  holders: of the
 * certificate that c names.  Devices get no certificate offline. */
void cover_widen_to_device(struct cover *c, struct span holders);

/* Does what it covers depend on the time of receipt? */
bool cover_is_timed(enum ca_revoke_by by);

#endif
