/* change.h -- Signs what a command wants to change, sends it or puts it into an
 * approval request, and keeps what became of it. */
#ifndef QUORATE_CLI_CHANGE_H
#define QUORATE_CLI_CHANGE_H

#include "cli/session/session.h"

#define SESSION_COMMANDS (1 + CA_ISSUERS_AHEAD)

/* The answer to the last session_submit. */
struct change_outcome {
	/* Unexpired certificates that it revoked, and those that it named and
	 * that were revoked before. */
	uint64_t revoked, revoked_before, issuers;
	bool revoking; /* and more are being revoked */
	bool replayed; /* the log had applied that revocation before */
};

/* From the least to the most that is known of a node. */
enum delivery_outcome {
	DELIVERY_UNREACHABLE,
	DELIVERY_REFUSED,
	DELIVERY_UNKNOWN,
	DELIVERY_JOURNALED,
	DELIVERY_LOGGED
};

/* What became of a revocation at one node.  The texts are the session's. */
struct delivery_row {
	uint64_t id;
	const char *cluster;
	enum delivery_outcome outcome;
	const char *why; /* NULL if it is journaled or logged */
	bool in_force;
	bool counts; /* it has journaled it, and says how many it revoked */
	uint64_t revoked;
	const char *may_issue_until; /* NULL: it has no offline window open */
	bool may_have_quorum;        /* so that no window limits it */
};

/* Where a revocation or a lift has been taken.  The JSON is the session's. */
struct change_reach {
	/* Set by deliver_begin if nodes may issue offline.  deliver_send then
	 * adds a row for each node that a revocation was meant for. */
	bool delivers;
	const struct node_status *asked; /* shows suspensions; or NULL */
	struct delivery_row *nodes;
	size_t nodes_n;
	struct buf delivered; /* the envelope that deliver_send took there */
	json_t *silent; /* {SERVER: true}: it did not answer the delivery */
	/* Called when the revocation is logged at that index, or journaled (0),
	 * while the delivery to other nodes goes on.  May be NULL. */
	void (*accepted)(void *arg, uint64_t index);
	void *accepted_arg;
	/* See cli/certs/enforcement.h.  NULL: no node has said. */
	struct enforcement_row *enforcement;
	size_t enforcement_n;
	/* {KEY ID: true}: that issuer's CRL omits what was just revoked.  NULL:
	 * no node has said. */
	json_t *unlisted;
	json_t
	    *denied; /* {CLUSTER: true}: the command wrote a deny rule there */
};

/* What every change passes through.  These know all kinds of commands, so
 * cli_main() hands them down. */
struct change_steps {
	/* Before commands are sent, or go into an approval request.  It can
	 * replace the session's view. */
	enum code (*review)(struct session *s, const struct ca_admin *commands,
	    size_t n, bool for_approval, struct err *e);
	/* Adds to the draft what else the open root key should sign. */
	void (*with_root_key)(struct session *s);
};

/* It lasts as long as the command's session, which points to it. */
struct change {
	/* Room for what the command will submit: all zeroes at first, but for
	 * --force. */
	struct ca_admin commands[SESSION_COMMANDS];
	struct change_outcome outcome;
	struct change_reach reach;
	/* session_submit also saves what it sends in this file; or NULL. */
	const char *copy_to;
	/* For `apply` with a quorate.yaml: only an approval request goes there,
	 * and the command lists its changes itself. */
	bool only_requests;
	struct draft *draft; /* waits for an approval request; or NULL */
	struct buf optional; /* Signed bytes: see order_optional.h */
	/* The last session_submit failed, but others may have it done: what its
	 * order speaks of must stay. */
	bool ordered;
	/* The command has more to do once its approval request is applied, and
	 * does that when it is run again. */
	bool repeats;
	/* The former and new values of what was reviewed last, as sentences.
	 * The session's; or NULL. */
	json_t *values;
	const struct change_steps *steps;
};

/* Sets a->change.  Errors: E_NOMEM. */
enum code change_open(struct cli_args *a, const struct change_steps *steps,
    struct err *e) MUST_CHECK;
void change_close(struct cli_args *a); /* also if none is open */

/* Sign the commands as one envelope and have it applied.  E_STALE: trust has
 * changed since this session saw it; cli_main begins the command anew.  look:
 * the command that shows whether it was ("quorate cluster list").  *index may
 * be NULL. E_TIMEOUT: nobody knows yet, or one node alone says so; the text
 * says how to find out. */
enum code session_submit(struct session *s, const struct ca_admin *commands,
    size_t n, const char *look, uint64_t *index, struct err *e) MUST_CHECK;

/* As session_submit, for a command that signs more afterwards.  Where the
 * policy needs several signatures, it returns E_OK with the commands in
 * the draft (draft.h), and the command must end with session_submit or
 * session_settle. */
enum code session_stage(struct session *s, const struct ca_admin *commands,
    size_t n, const char *look, uint64_t *index, struct err *e) MUST_CHECK;
/* E_OK: all that was staged is applied.  Otherwise as order_put(). */
enum code session_settle(struct session *s, struct err *e) MUST_CHECK;
/* Would a command of that kind become an approval request? */
bool session_needs_approval(struct session *s, enum ca_admin_kind kind);
/* As ca_level_check(), for the Signed bytes of those commands. */
enum code session_check_level(const struct ca_view *v,
    const struct ca_admin *commands, size_t n, struct span signed_msg,
    struct err *e) MUST_CHECK;

/* The same of Signed bytes that others may have signed too. */
enum code session_send(struct session *s, struct span signed_msg,
    const char *look, uint64_t *index, struct err *e) MUST_CHECK;

#endif
