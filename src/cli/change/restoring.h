/* restoring.h -- What `member restore`, `sign` and `submit` share for the
 * restore of a node whose volume is lost (ADR 108). */
#ifndef QUORATE_CLI_CHANGE_RESTORING_H
#define QUORATE_CLI_CHANGE_RESTORING_H

#include "cli/session/session.h"

/* That node's row of `members`, as the session's server sees it, if the node
 * can be restored.  Errors: E_CONFLICT with the cause and the next step. */
enum code restoring_find(struct session *s, const struct ca_node *lost,
    const struct member_status **row, struct err *e) MUST_CHECK;
/* Is the node gone, and can the others carry this command out now?  Its heir is
 * not read. */
enum code restoring_check(struct session *s, const struct ca_view *v,
    const struct ca_admin *c, struct err *e) MUST_CHECK;
/* One of those checks: was the survivor's volume rolled back?  c->force skips
 * it, and the second function then warns.  That one also says where the
 * log of a survivor that has restarted ends. */
enum code restoring_check_log(
    struct session *s, const struct ca_admin *c, struct err *e) MUST_CHECK;
void restoring_tell_log(struct session *s, const struct ca_admin *c);

/* Call it before the operator signs these commands.  Two voters that each
 * restored the other would fork the log, so it refuses if this operator has
 * signed for the other survivor.  It notes the signature in the operator
 * directory, and fails if it cannot. */
enum code restoring_note_signature(struct session *s,
    const struct ca_admin *commands, size_t n, uint64_t expires_ms,
    struct err *e) MUST_CHECK;

/* As session_send(), for Signed bytes that restore a node.  With two voters it
 * gives them to the survivor, and waits until that has a quorum. */
enum code restoring_send(struct session *s, const struct ca_envelope *env,
    struct span signed_msg, uint64_t *index, struct err *e) MUST_CHECK;

/* For a signer, and for one who has just had it applied. */
void restoring_tell_effect(
    FILE *f, const struct ca_view *v, const struct ca_restore *r);
void restoring_tell_gap(FILE *f, struct session *s, const struct ca_restore *r);

#endif
