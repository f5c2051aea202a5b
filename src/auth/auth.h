/* auth.h -- who is asking: service-account tokens checked offline against the
 * keys of every cluster, and client certificates.  Reentrant; any thread. */
#ifndef QUORATE_AUTH_AUTH_H
#define QUORATE_AUTH_AUTH_H

#include <openssl/ssl.h>

#include "ca/ca.h"

/* The token keys of a view, parsed once.  Immutable; references the view. */
struct auth_keys;
enum code auth_keys_make(
    struct ca_view *view, struct auth_keys **out, struct err *e) MUST_CHECK;
/* Keys of one cluster that the log does not have yet. */
struct auth_unlogged {
	uint64_t edition; /* changes with the rest; 0: there are none */
	const char *cluster;
	struct buf jwks;
};
/* Adds them to k, once, before k is used. */
enum code auth_keys_add(struct auth_keys *k, const struct auth_unlogged *u,
    struct err *e) MUST_CHECK;
uint64_t auth_keys_edition(const struct auth_keys *k); /* of those; or 0 */
void auth_keys_unref(struct auth_keys *k); /* frees k; NULL is fine */

struct auth_identity {
	enum ca_via via;
	char cluster[CA_NAME_MAX + 1];
	char ns[64], sa[254];
	char uri[CA_URI_MAX + 1]; /* the SPIFFE ID */
	char requester[CA_URI_MAX + 1];
	char pod_name[254], pod_uid[64];
	char machine[254]; /* the pod's, if its token names it (Kubernetes 1.30)
			    */
	uint8_t parent[CA_SERIAL_LEN]; /* CA_VIA_CERT */
};

/* A bearer token (RFC 7519), checked as docs/concepts/identity.md says: the key
 * that verifies decides the cluster; clusterid (may be empty) must agree; fixed
 * algorithms; exp, nbf, aud, kubernetes.io claims.  E_UNAUTH with a reason fit
 * for the caller; E_DENIED if the namespace is not the cluster's to give. */
enum code auth_token(const struct auth_keys *k, struct span token,
    struct span clusterid, uint64_t now_s, struct auth_identity *out,
    struct err *e) MUST_CHECK;

/* The same at a door: the token is for that audience, so that none of the
 * mesh's opens one, and need not be bound to a pod. */
enum code auth_token_for(const struct auth_keys *k, struct span token,
    struct span audience, uint64_t now_s, struct auth_identity *out,
    struct err *e) MUST_CHECK;

/* Whom a token names.  Nothing is verified, so this is only for a log line.  A
 * name that is missing or is no Kubernetes name is empty. */
struct auth_claimed {
	char ns[64], sa[254], pod_name[254];
};
void auth_token_claimed(struct span token, struct auth_claimed *out);

/* The serial of the peer's certificate, whatever it is for, if it lives and one
 * of the nodes' issuers signed it.  E_UNAUTH. */
enum code auth_peer_serial(const struct ca_view *view, SSL *ssl,
    uint8_t out[CA_SERIAL_LEN], struct err *e) MUST_CHECK;
/* A workload's client certificate: verified chain to the root of the view, one
 * SPIFFE URI.  E_UNAUTH. */
enum code auth_client_cert(const struct ca_view *view, SSL *ssl,
    struct auth_identity *out, struct err *e) MUST_CHECK;

/* The public key (DER) of the certificate that the peer shows, which may be
 * self-signed.  E_UNAUTH: it shows none. */
enum code auth_peer_key(SSL *ssl, struct buf *out, struct err *e) MUST_CHECK;
/* The operator whose registered key that is, or whoever has the root key.
 * E_DENIED: not registered, or none of the roles.  *out borrows from view. */
enum code auth_operator(const struct ca_view *view, struct span key,
    uint32_t roles, const struct ca_operator **out, struct err *e) MUST_CHECK;

#endif
