/* distrust.h -- Whether the log shows that a thief may have a cluster, which
 * then gets no key and no other secret. */
#ifndef QUORATE_CLI_DOMAIN_DISTRUST_H
#define QUORATE_CLI_DOMAIN_DISTRUST_H

#include "cli/session/session.h"

enum distrust {
	DISTRUST_NONE,
	DISTRUST_SUSPENDED, /* its node is, and that is not final yet */
	DISTRUST_BLOCKED,
	DISTRUST_STOLEN, /* its last node was suspended, and is gone for good */
};

/* It needs a quorum. */
enum code distrust_find(struct session *s, const char *cluster,
    enum distrust *out, struct err *e) MUST_CHECK;
/* Was that cluster ever blocked, or has it a node that is suspended, or a
 * removed one with a revoked issuer?  A key that is found there may then be a
 * thief's, even after the cluster's return.  *blocks: how often it was blocked.
 */
enum code distrust_ever(struct session *s, const char *cluster, bool *was,
    size_t *blocks, struct err *e) MUST_CHECK;
/* A revoked issuer of an earlier root that has not expired; or NULL.  Under a
 * corporate anchor it may pass with verifiers that check no CRL.
 * of_next: the anchor is the next root's, so the current root is earlier too.
 */
const struct ca_issuer *distrust_former_issuer(
    const struct ca_view *v, bool of_next);
/* A clause about the cluster, such as "its node is suspended". */
const char *distrust_reason(enum distrust is);

#endif
