/* path_check.h -- What Go, Envoy and ztunnel make of one CA's chain, given the
 * anchors and a file of CRLs.  OpenSSL's verifier stands in for the first two.
 * Not for apply.  A store belongs to one thread. */
#ifndef QUORATE_PKI_PATH_CHECK_H
#define QUORATE_PKI_PATH_CHECK_H

#include "ca/ca.h"

#define PATH_CRLS_MAX (1 + CA_LIST_MAX + CA_CRL_LINKS_MAX)

/* DER. */
struct path {
	const struct span *certs; /* a CA, then what TLS sends after it */
	size_t certs_n;
	const struct span *anchors; /* none: the CA is an anchor itself */
	size_t anchors_n;
};

enum path_fault {
	PATH_OK,
	PATH_ENDED, /* something in it is revoked or has expired */
	PATH_NO_ANCHOR,
	PATH_NO_CRL,  /* for Envoy */
	PATH_ZTUNNEL, /* only it rejects, as with another key's CRL */
	PATH_INVALID,
};

struct path_verdict {
	enum path_fault fault;
	bool above;      /* the wrong CRL is that of a CA above certs[0] */
	const char *who; /* static, such as "Envoy rejects" */
	char why[120];
};

struct path_store;

/* It borrows the CRLs, at most PATH_CRLS_MAX.  NULL: memory is short. */
struct path_store *path_store_new(
    const struct span *crls, size_t n, uint64_t now_s);
void path_store_free(struct path_store *s); /* NULL is fine */
void path_check(
    const struct path_store *s, const struct path *p, struct path_verdict *out);

#endif
