/* recovery.h -- A recovery that administrators sign: `recover --alone` or
 * `snapshot restore`.  No node runs, so all that they see follows from the
 * signed trust entries of the log that goes on (ADR 78). */
#ifndef QUORATE_CLI_RECOVERY_H
#define QUORATE_CLI_RECOVERY_H

#include "cli/answers/volume_facts.h"
#include "cli/session/session.h"

/* Starts as {0}. */
struct recovery {
	bool restores;                     /* from a backup, to a new node */
	uint64_t node;                     /* the only member afterwards */
	uint64_t last_index, last_time_ms; /* where the log ends */
	struct ca_replay *trust;
	const struct ca_view *view; /* of trust */
	/* The trust changes that the operator directory has and the log lacks,
	 * as acts_add lists them, and the index of the last that is in
	 * SESSION_TRUST; or 0. */
	json_t *undone;
	uint64_t trust_lost;
	json_t *certified; /* as certified_json(); no signature covers it */
	bool suspended;    /* the node is, by its own log; nor this */
};

/* The trust entries of the facts must follow from the session's root. */
enum code recovery_read(struct recovery *r, const struct session *s,
    const struct log_facts *facts, bool restores, struct err *e) MUST_CHECK;
/* Saves the undone revocations of issuers in the operator directory.  False,
 * after a warning, if that fails. */
bool recovery_keep_revoked(const struct recovery *r, const struct session *s);
void recovery_free(struct recovery *r);

/* An order for a recovery has this nonce, so its signatures cover the kind of
 * recovery, the node, and where the log ends. */
void recovery_nonce(const struct recovery *r, uint8_t out[CA_NONCE_LEN]);
/* Is the session's operator an administrator in that log? */
enum code recovery_check_signer(const struct recovery *r,
    const struct session *s, struct err *e) MUST_CHECK;
/* Is env an order for r, and for nothing else?  v: the trust that it is for. */
enum code recovery_check_order(const struct recovery *r,
    const struct ca_view *v, const struct ca_envelope *env,
    struct err *e) MUST_CHECK;

/* Is it an issuer of a node that r removes? */
bool recovery_loses(const struct recovery *r, const struct ca_issuer *is);
/* Is it also still trusted?  One that is signed ahead counts too, because the
 * node has its key. */
bool recovery_may_revoke(
    const struct recovery *r, const struct ca_issuer *is, uint64_t now_ms);
/* E_DENIED if the policy lets another node recover alone without --force, or
 * none. */
enum code recovery_check_cluster(
    const struct recovery *r, struct err *e) MUST_CHECK;
/* E_DENIED if this operator has signed for another node to go on alone. */
enum code recovery_check_survivor(const struct recovery *r,
    const struct session *s, struct err *e) MUST_CHECK;
/* Call it when the operator signs for r, so that they sign no restore on the
 * other side.  A failure is only a warning. */
void recovery_note_signature(const struct recovery *r, const struct session *s);
/* Sets may_issue_until and needs_force, for `recover --alone`. */
void recovery_risks_json(json_t *o, const struct recovery *r);

/* Says whom a recovery cuts off, if it leads to that view and revokes issuers.
 */
void recovery_print_revoked(
    FILE *f, const struct recovery *r, const struct ca_view *after);
/* The same for a recovery with these commands. */
void recovery_foresee_revoked(FILE *f, const struct recovery *r,
    const struct ca_admin *commands, size_t n);

/* "node 2 of cluster west at ADDRESS" */
void recovery_print_node(FILE *f, const struct ca_node *n);
/* What is lost when the log goes on where it ends. */
void recovery_print_lost(
    FILE *f, const struct recovery *r, const struct session *s);
/* Is it a shared issuer whose certificates may be in use? */
bool recovery_is_shared(const struct ca_issuer *is);

/* ---- Approval requests ---- */

/* Appends what follows the order in a request's file.  trust: the
 * entries that the order is to follow. */
enum code recovery_block(struct buf *out, const struct recovery *r,
    const struct ca_replay *trust, struct err *e) MUST_CHECK;
/* Reads such a block, and checks env against it. */
enum code recovery_read_request(struct recovery *r, const struct session *s,
    struct span block, const struct ca_envelope *env, struct err *e) MUST_CHECK;
/* For `quorate sign`, after recovery_read_request. */
void recovery_print_request(FILE *f, const char *requester,
    const struct recovery *r, const struct session *s,
    const struct ca_envelope *env);
json_t *recovery_json(const struct recovery *r, const struct ca_envelope *env);

#endif
