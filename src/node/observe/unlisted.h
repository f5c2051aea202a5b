/* unlisted.h -- Revoked, unexpired certificates that are on no CRL that this
 * node publishes, and why.  Owned by the node loop. */
#ifndef QUORATE_NODE_OBSERVE_UNLISTED_H
#define QUORATE_NODE_OBSERVE_UNLISTED_H

#include "ca/model/types.h"

struct node;
struct ca_crl;

struct unlisted_watch {
	uint64_t next_ms;  /* monotonic */
	uint64_t since_ms; /* there have been some since then; or 0 */
	char alarm[400];   /* empty: none */
};

/* Sets the gauge and the alarm. */
void unlisted_check(struct node *n);

/* Which revocation's certificates count. */
struct unlisted_filter {
	const struct ca_admin *commands; /* NULL: those of any */
	size_t n;
	size_t compared; /* starts as 0 */
};

/* NULL if that CRL does not matter: the root's lists a revoked issuer. */
const struct ca_issuer *unlisted_issuer_of(
    const struct node *n, const struct ca_crl *c);
/* Errors: as lacking_rows. */
enum code unlisted_count(struct node *n, struct unlisted_filter *q,
    const struct ca_crl *c, uint64_t *out, struct err *e) MUST_CHECK;

bool unlisted_has_quorum(const struct node *n);
/* Will the log have that issuer's next CRL within seconds? */
bool unlisted_is_pending(struct node *n, const struct ca_issuer *is);
/* A sentence about so many of its certificates, with the cause. */
void unlisted_describe(struct node *n, const struct ca_issuer *is,
    uint64_t unlisted, char *out, size_t size);

#endif
