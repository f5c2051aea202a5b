/* enforcement.h -- Which clusters refuse what a revocation names, and by which
 * means (docs/how-to/revoke.md).  Each function that asks the nodes sets
 * s->change->reach.enforcement to a row for each cluster. */
#ifndef QUORATE_CLI_ENFORCEMENT_H
#define QUORATE_CLI_ENFORCEMENT_H

#include "cli/answers/cert_row.h"
#include "cli/certs/verdict.h"
#include "cli/session/session.h"

#define ENFORCEMENT_WAIT_S 10 /* without progress */

/* The texts are the session's. */
struct enforcement_row {
	const char *cluster;
	bool refuses;
	bool by_crl, by_rule; /* the means that the revocation has */
	enum crl_state crl;
	bool crl_pending; /* it is partial, and one CRL follows soon */
	enum deny_state rule;
	const char *crl_why, *rule_why; /* empty if there is no reason */
};

static inline bool crl_is(const struct enforcement_row *row, enum crl_state s)
{
	return row->by_crl && row->crl == s;
}

static inline bool rule_is(const struct enforcement_row *row, enum deny_state s)
{
	return row->by_rule && row->rule == s;
}

/* The revocation stands whatever happens in these two, so a failure is only a
 * warning.  cert: as a node shows it; nothing is done unless it is revoked. */
void enforcement_find_cert(struct session *s,
    const uint8_t serial[CA_SERIAL_LEN], const struct cert_row *cert);
/* For commands that were just logged at that index, or journaled (0).  Nothing
 * is done unless they revoke.  It also sets s->change->reach.unlisted. */
void enforcement_follow(struct session *s, const struct ca_admin *commands,
    size_t n, uint64_t index);

/* Until every node publishes CRLs that list all that those logged commands
 * cover.  It returns at once with *too_old if a node runs a release before 1.2.
 * Errors: E_UNAVAILABLE, which names the nodes that do not, and why. */
enum code enforcement_wait(struct session *s, const struct ca_admin *commands,
    size_t n, uint64_t index, bool *too_old, struct err *e) MUST_CHECK;

/* Does a row say that a node may have issued more than the CRLs list? */
bool enforcement_is_partial(const struct session *s);
/* Is there a cluster in which nothing but a CRL refuses it? */
bool enforcement_rests_on_crl(const struct session *s);
/* These two do nothing if no node has said. */
void enforcement_add_json(json_t *o, const struct session *s);
void enforcement_print(FILE *f, const struct session *s);

#endif
