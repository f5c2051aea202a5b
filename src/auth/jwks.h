/* jwks.h -- a JSON Web Key Set (RFC 7517) as token keys. */
#ifndef QUORATE_AUTH_JWKS_H
#define QUORATE_AUTH_JWKS_H

#include "ca/model/types.h"

/* What the keys' spans point to. */
struct jwks {
	struct ca_token_key keys[CA_LIST_MAX];
	size_t n;
	struct buf bytes[CA_LIST_MAX]; /* kid, alg, spki of each */
	/* A signing key that is not among them, and why: E_INVAL if one is
	 * damaged, else E_UNSUPPORTED.  E_OK: there is none. */
	struct err skipped;
};

/* The signing keys of text.  Encryption keys are ignored, and signing keys that
 * cannot be used are skipped (RFC 7517 §5).
 * Errors: E_INVAL if no key is left, or if text has a private key. */
enum code jwks_parse(
    struct span text, struct jwks **out, struct err *e) MUST_CHECK;
/* Give c the keys that the log accepts at that feature level, which may be
 * none; they borrow from j.  False if the set has other signing keys: why then
 * names one of them. */
bool jwks_select(const struct jwks *j, uint32_t level, struct ca_cluster *c,
    struct err *why);
void jwks_free(struct jwks *j); /* NULL is fine */

/* How many tokens no known key has verified in this process.  Any thread. */
uint64_t jwks_misses(void);

#endif
