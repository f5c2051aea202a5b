/* everywhere.h -- does every node publish what an entry changed? */
#ifndef QUORATE_CLI_EVERYWHERE_H
#define QUORATE_CLI_EVERYWHERE_H

#include <jansson.h>

#include "cli/session/session.h"

/* A client of every node that is not removed; the caller closes it. */
enum code everywhere_client(const struct session *s, const struct ca_view *v,
    struct client **out, struct err *e) MUST_CHECK;

/* Does a node publish that, and its publish.dir hold it, by the node's view? */
enum everywhere_what {
	/* Every CRL that the entry changed.  That of a revoked issuer is made
	 * no more: the root's lists the issuer.  Nor is that of a removed node,
	 * which revoke_check_issuers reports. */
	EVERYWHERE_CRLS,
	EVERYWHERE_ALL_CRLS, /* and every one that an earlier entry did */
	EVERYWHERE_ROOTS,    /* the roots as the entry left them */
	/* Only for a wait: every certificate that the node issued offline. */
	EVERYWHERE_JOURNALS
};
bool everywhere_is_out(
    const struct node_view *v, uint64_t index, enum everywhere_what what);

/* Until it is so on every node.  E_UNAVAILABLE names those that are missing
 * after so long without progress; done: what has been done all the same.  It
 * warns of namespaces that the nodes do not wait for.  E_CONFLICT, for the
 * roots: a cluster trusts quorate through another program, which lacks one. */
enum code everywhere_wait(struct session *s, uint64_t index,
    enum everywhere_what what, unsigned patience_s, const char *done,
    struct err *e) MUST_CHECK;

/* The same, and appends those to the array `lacking`, as CLUSTER/NAMESPACE; a
 * star as NAMESPACE is the whole cluster. */
enum code everywhere_wait_lacking(struct session *s, uint64_t index,
    enum everywhere_what what, unsigned patience_s, const char *done,
    json_t *lacking, struct err *e) MUST_CHECK;

#endif
