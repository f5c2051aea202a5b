/* revoke_deny.h -- The part of `quorate revoke` and `quorate submit` that
 * concerns deny rules (docs/how-to/deny-rules.md). */
#ifndef QUORATE_CLI_REVOKE_DENY_H
#define QUORATE_CLI_REVOKE_DENY_H

#include "cli/certs/verdict.h"
#include "cli/kube/kube_node.h"
#include "cli/session/session.h"

#define REVOKE_DENY_OPTIONS                                                    \
	{"--kube-context", "CONTEXT",                                          \
	    "write or remove the block's deny rule with kubectl, for a "       \
	    "cluster whose node is down",                                      \
	    CLI_LIST},                                                         \
	    KUBE_RELEASE_OPTIONS

/* The block among these commands that becomes a deny rule, or NULL. */
const struct ca_revoke *revoke_deny_block(
    const struct session *s, const struct ca_admin *commands, size_t n);

/* These two come before anything is sent.  block may be NULL.
 * Errors: E_INVAL (usage) for --kube-context without a block or its lift. */
enum code revoke_deny_usage(const struct session *s,
    const struct ca_admin *commands, size_t n, struct err *e) MUST_CHECK;
/* Errors: E_DENIED if the rule may stop the mesh, and there is no --force. */
enum code revoke_deny_guard(
    struct session *s, const struct ca_revoke *block, struct err *e) MUST_CHECK;
/* The same for the rule that `submit --kube-context` would write itself. */
enum code revoke_deny_guard_request(struct session *s,
    const struct ca_admin *commands, size_t n, struct err *e) MUST_CHECK;

struct revoke_deny {
	struct session *s;
	const struct ca_revoke *block; /* may be NULL */
	bool tried, written;
	bool early; /* a journal accepted it before the log answered */
};

/* These two enclose the sending.  As soon as any node has accepted the block,
 * its rule is written through each --kube-context, and the outcomes printed.
 * sent and index are the result of the sending.  False: a context lacks it. */
void revoke_deny_begin(
    struct revoke_deny *d, struct session *s, const struct ca_revoke *block);
bool revoke_deny_end(struct revoke_deny *d, enum code sent, uint64_t index);

/* Removes the rule of a journaled lift through each --kube-context.  *stays: a
 * policy may still have it.  False: a context failed, which is printed. */
bool revoke_deny_lift(struct session *s, const struct ca_admin *lift,
    const struct verdict_facts *f, bool *stays);

#endif
