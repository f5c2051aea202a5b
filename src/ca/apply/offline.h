/* offline.h -- What the log says about issuance without a quorum (ADR 69): up
 * to when each node's record is complete, and for how long it may have gone on.
 *
 * The view must have its CRLs, which a replay of trust entries lacks.  Times
 * are Unix milliseconds.  Any thread. */
#ifndef QUORATE_CA_APPLY_OFFLINE_H
#define QUORATE_CA_APPLY_OFFLINE_H

#include "ca/ca.h"

#define CA_OFFLINE_WINDOW_MIN_S 60

/* The log has every certificate that the node issued before this time, which
 * is when its newest signed CRL was frozen.  0: it has signed no CRL. */
uint64_t ca_complete_ms(const struct ca_view *v, uint64_t node);
/* The log index at which that CRL was frozen. */
uint64_t ca_complete_index(const struct ca_view *v, uint64_t node);
/* Has the node signed a CRL that was frozen after that log index?  The word of
 * a node with a revoked, unexpired issuer does not count. */
bool ca_complete_after(const struct ca_view *v, uint64_t node, uint64_t index);
/* The largest window that the node may believe to be in force. */
uint64_t ca_offline_window_s(const struct ca_view *v, uint64_t node);
/* Until then it may issue certificates that the log lacks.  0: it may not. */
uint64_t ca_offline_until_ms(const struct ca_view *v, uint64_t node);
/* The largest window that was ever in force. */
uint64_t ca_widest_window_s(const struct ca_policy *p);
/* Was a window ever in force? */
bool offline_was_allowed(const struct ca_policy *p);

/* What a renewal inherits from its parent. */
struct ca_lineage {
	struct span holders; /* for holders_read */
	uint64_t token_ms;
};

/* A certificate that is not in the log yet. */
struct ca_unlogged {
	const struct ca_issue *issue;
	struct ca_lineage lineage;
};

/* The lifts in a node's journal.  id: as in ca/model/blocks.h. */
struct ca_lifts {
	bool (*have)(const void *ctx, enum ca_revoke_by by, struct span what,
	    const uint8_t *id);
	const void *ctx;
};

/* Do those end every block of the row?  lifts may be NULL. */
bool ca_block_is_lifted(const struct ca_block *b, const struct ca_lifts *lifts);
/* The row of a blocked name, which borrows as ca_block_next's.  E_NOTFOUND. */
enum code ca_block_get(const struct ca *ca, enum ca_revoke_by by,
    struct span what, struct ca_block *out, struct err *e) MUST_CHECK;

/* As ca_may_issue.  parent: i's parent, or NULL to look for it in the log.
 * lifts may be NULL.  *lineage is i's own, and borrows from ca until the next
 * call on it. */
enum code ca_may_issue_after(struct ca *ca, uint64_t proposer, uint64_t time_ms,
    const struct ca_issue *i, const struct ca_unlogged *parent,
    const struct ca_lifts *lifts, struct ca_lineage *lineage,
    struct ca_result *out, struct err *e) MUST_CHECK;

/* Would a late entry with this envelope be admitted?  It checks the signatures
 * and the commands' form and size, but does not run them.  Errors: as
 * ca_apply. */
enum code ca_may_revoke_late(struct ca *ca, uint64_t node, uint64_t received_ms,
    const struct ca_envelope *env, struct ca_result *out,
    struct err *e) MUST_CHECK;

/* E_OK if the state says that the envelope was applied; else E_NOTFOUND. */
enum code ca_envelope_find(const struct ca *ca, const struct ca_envelope *env,
    struct err *e) MUST_CHECK;
/* The same for a journaled CA_ADMIN entry.  It can still add its own time of
 * receipt after another node has logged its envelope (ADR 87). */
enum code ca_receipt_find(
    const struct ca *ca, const struct ca_entry *en, struct err *e) MUST_CHECK;

#endif
