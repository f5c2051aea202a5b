/* revoke_deny.h -- The part of `quorate revoke` and `quorate submit` that
 * concerns deny rules (docs/how-to/deny-rules.md). */
#ifndef QUORATE_CLI_REVOKE_DENY_H
#define QUORATE_CLI_REVOKE_DENY_H

#include "cli/kube/kube_node.h"
#include "cli/session/session.h"

#define REVOKE_DENY_OPTIONS                                                    \
	{"--kube-context", "CONTEXT",                                          \
	    "write the block's deny rule with kubectl, for a cluster whose "   \
	    "node is down",                                                    \
	    CLI_LIST},                                                         \
	    KUBE_RELEASE_OPTIONS

/* The block among these commands that becomes a deny rule, or NULL. */
const struct ca_revoke *revoke_deny_block(
    const struct session *s, const struct ca_admin *commands, size_t n);

/* These two come before anything is sent.  block may be NULL.
 * Errors: E_INVAL (usage) for --kube-context without a block. */
enum code revoke_deny_usage(const struct cli_args *a,
    const struct ca_revoke *block, struct err *e) MUST_CHECK;
/* Errors: E_DENIED if the rule may stop the mesh, and there is no --force. */
enum code revoke_deny_guard(
    struct session *s, const struct ca_revoke *block, struct err *e) MUST_CHECK;

/* Once the block is logged at that index, or journaled (0): writes its rule
 * through each --kube-context, and prints the outcomes.  False: one failed. */
bool revoke_deny_write(
    struct session *s, const struct ca_revoke *block, uint64_t index);

/* Where is the rule written, by s->reports and by revoke_deny_write?  *out is
 * the session's: {CLUSTER: {state, why}}, for each cluster that has an issuing
 * node or a policy.  `why` is null for "written".  The other states are:
 *   missing   its policies lack the rule
 *   primary   it runs no istiod, so its primary's row counts
 *   off       its node writes no deny rules
 *   unknown   no node answered for it
 * Errors: E_NOMEM. */
enum code revoke_deny_where(struct session *s, const struct ca_view *v,
    json_t **out, struct err *e) MUST_CHECK;

#endif
