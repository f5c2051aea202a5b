/* request.h -- An approval request, read from its file and checked against the
 * trust configuration: what `sign` and `submit` share. */
#ifndef QUORATE_CLI_APPROVAL_REQUEST_H
#define QUORATE_CLI_APPROVAL_REQUEST_H

#include "cli/approval/checks.h"
#include "cli/session/audit.h"
#include "cli/change/order_file.h"
#include "cli/change/recovery.h"
#include "cli/session/session.h"

/* For `acts`, which have no log index. */
#define REQUEST_COLUMNS (audit_columns + 1)

/* Starts as {0}. */
struct request {
	struct order_file file;
	struct recovery recovery;        /* if the file is for one */
	const struct ca_view *v;         /* the session's, or the recovery's */
	json_t *acts;                    /* what it says, in words */
	json_t *fields;                  /* all that it says */
	char requester[CA_NAME_MAX + 1]; /* its first signer */
	bool behind;  /* trust has changed since, without concerning it */
	bool logged;  /* its first part is known to be in the log */
	bool expired; /* then all its parts are in the log */
};

/* Errors: as order_file_read(); E_CONFLICT if a later change voids it, or if it
 * expired before it was applied. */
enum code request_read(struct request *r, struct session *s, const char *path,
    struct err *e) MUST_CHECK;
void request_free(struct request *r); /* also after an error */

/* The envelope of its first part. */
const struct ca_envelope *request_envelope(const struct request *r);
bool request_is_recovery(const struct request *r);
/* How many signatures the policy needs for it now. */
uint32_t request_wanted(const struct request *r);
struct checks request_checks(const struct request *r, unsigned wait_s);
/* As checks_run().  It renews r->v, also after an error. */
enum code request_check(struct request *r, struct session *s, struct checks *k,
    struct err *e) MUST_CHECK;
/* Would it leave the trust configuration as it is?  False if that is unknown,
 * and for commands that change something else. */
bool request_is_in_effect(const struct request *r, const struct session *s);

/* How many it has that count. */
size_t request_signatures(const struct request *r);
/* Would a signature of that key count?  Errors: E_DENIED, with the reason. */
enum code request_check_signer(
    const struct request *r, struct span spki, struct err *e) MUST_CHECK;
/* Drops the signatures that do not count, because nodes refuse an envelope that
 * has one.  The file stays as it is. */
enum code request_strip(struct request *r, struct err *e) MUST_CHECK;

#endif
