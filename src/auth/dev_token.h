/* dev_token.h -- Makes service-account tokens as a Kubernetes API server would,
 * with a signing key in a file.  For trying quorate without a cluster. */
#ifndef QUORATE_AUTH_DEV_TOKEN_H
#define QUORATE_AUTH_DEV_TOKEN_H

#include "base/buf.h"

#define DEV_TOKEN_SUB "system:serviceaccount:"
#define DEV_TOKEN_ISSUER "https://kubernetes.default.svc.cluster.local"
#define DEV_TOKEN_DEFAULTS                                                     \
	.alg = "RS256", .aud = "istio-ca", .iss = DEV_TOKEN_ISSUER,            \
	.ttl_s = 3600

/* A text without a default may be NULL. */
struct dev_token {
	const char *key;  /* the file of the signing key, PEM */
	bool new_key;     /* create that file if it does not exist */
	const char *alg;  /* of a new key: RS256 or ES256 */
	const char *jwks; /* a file for the public key */
	const char *sub;  /* DEV_TOKEN_SUB "NAMESPACE:NAME"; NULL: no token */
	const char *aud;  /* with commas between them */
	const char *iss, *kid, *machine, *pod_uid;
	const char *pod; /* NULL: NAME-0; empty: it is bound to no pod */
	uint64_t ttl_s;
	bool expired; /* a minute ago */
};

/* Writes the JWKS, and appends the token.  Errors: E_NOTFOUND without the key;
 * E_INVAL for a malformed key or subject; E_IO. */
enum code dev_token_make(
    const struct dev_token *o, struct buf *token, struct err *e) MUST_CHECK;

#endif
